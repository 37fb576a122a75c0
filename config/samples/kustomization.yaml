# Independent examples. Apply only one: kubectl apply -f config/samples/registrymirror.yaml
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- registrymirror.yaml
- registrymirror_k3s.yaml
- registrymirror_eks.yaml
- registrymirror_air_gap.yaml
- registrymirror_node_pools.yaml
- imageset.yaml
- imageset_copies.yaml
- imageset_workloads.yaml

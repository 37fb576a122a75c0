# Independent examples. Apply only one: kubectl apply -f config/samples/registrymirror.yaml
# The samples for k3s, EKS and air gaps are not listed, because each of them is another RegistryMirror named default.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- registrymirror.yaml
- registrymirror_node_pools.yaml
- imageset.yaml
- imageset_copies.yaml
- imageset_workloads.yaml

# Optional, for ImageSets with spec.workloads: kubectl apply -k config/workloads
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- cluster_role.yaml
- cluster_role_binding.yaml

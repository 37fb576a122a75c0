# Who the operator is and what it may do.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- service_account.yaml
- cluster_role.yaml
- cluster_role_binding.yaml
- role.yaml
- role_binding.yaml
- viewer_role.yaml
- editor_role.yaml
- imageset_editor_role.yaml
- image_loader_role.yaml

# All of it, for Kubernetes 1.25 and newer. A base for your overlay, which must rename the images: see docs/gitops.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- ../../crds/manifests
- ../rbac
- ../manager
- pod_disruption_budget.yaml

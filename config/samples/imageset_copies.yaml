# Stores each image on three nodes, spread over zones. If one of them is removed, another node pulls the image.
apiVersion: peili.dev/v1alpha1
kind: ImageSet
metadata:
  name: kept
spec:
  images:
  - registry.example.com/team/model:2026-12
  copies: 3
  nodeSelectorExpressions:
  - key: node-role.kubernetes.io/control-plane
    operator: DoesNotExist

# Made by `make chart` from config/default; do not edit.
apiVersion: policy/v1beta1
kind: PodDisruptionBudget
metadata:
  name: peili-operator
  namespace: peili-system
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: peili
      app.kubernetes.io/component: operator
    matchExpressions:
    - key: peili.dev/evictable
      operator: DoesNotExist

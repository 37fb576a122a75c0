apiVersion: policy/v1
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
    # The operator sets this label while no node can run another replica, so that the budget does not hold the last drain forever.
    matchExpressions:
    - key: peili.dev/evictable
      operator: DoesNotExist

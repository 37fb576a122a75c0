apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: peili-workload-reader
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: peili-workload-reader
subjects:
- kind: ServiceAccount
  name: peili-operator
  namespace: peili-system

# Edits ImageSets only. This can fill the disks of nodes, and pull with any Secret of the operator's namespace. Not aggregated.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: peili-imageset-editor
rules:
- apiGroups: [peili.dev]
  resources: [imagesets]
  verbs: [get, list, watch, create, update, patch, delete]
- apiGroups: [peili.dev]
  resources: [imagesets/status]
  verbs: [get]

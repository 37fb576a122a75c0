# What the operator does outside its namespace. No Secrets, no pods, no wildcards.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: peili-operator
rules:
- apiGroups: [peili.dev]
  resources: [registrymirrors]
  verbs: [get, list, watch, patch]
- apiGroups: [peili.dev]
  resources: [registrymirrors/status]
  verbs: [patch]
# The time of the schema's last change shows whether privateImages: Serve can be a stored default.
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: [registrymirrors.peili.dev]
  verbs: [get]
- apiGroups: [peili.dev]
  resources: [nodemirrorstatuses]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [peili.dev]
  resources: [nodemirrorstatuses/status]
  verbs: [patch]
- apiGroups: [peili.dev]
  resources: [imagesets]
  verbs: [get, list, watch]
- apiGroups: [peili.dev]
  resources: [imagesets/status]
  verbs: [patch]
# It withdraws abandoned uploads, and deletes a LoadedImage that has nothing else.
- apiGroups: [peili.dev]
  resources: [loadedimages]
  verbs: [get, list, watch, patch, delete]
- apiGroups: [peili.dev]
  resources: [loadedimages/status]
  verbs: [patch]
# The labels peili.dev/mirror and peili.dev/flavor, and the startup taint.
- apiGroups: [""]
  resources: [nodes]
  verbs: [get, list, watch, patch]
# It follows its own namespace. That one's name stands nowhere here, so that kustomize's "namespace:" can move everything.
- apiGroups: [""]
  resources: [namespaces]
  verbs: [list, watch]
# Events are where the object is; those of Nodes and RegistryMirrors, which are in no namespace, are in one of the system's.
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create, patch]

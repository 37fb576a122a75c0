# Edits RegistryMirrors, ImageSets and LoadedImages. This is root on every node, because a RegistryMirror sets the agents' image. Not aggregated.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: peili-editor
rules:
- apiGroups: [peili.dev]
  resources: [registrymirrors, imagesets, loadedimages]
  verbs: [get, list, watch, create, update, patch, delete]
- apiGroups: [peili.dev]
  resources: [registrymirrors/status, imagesets/status, loadedimages/status, nodemirrorstatuses, nodemirrorstatuses/status]
  verbs: [get, list, watch]

# Everyone who may view a cluster may see how its nodes mirror.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: peili-viewer
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
- apiGroups: [peili.dev]
  resources: [registrymirrors, registrymirrors/status, imagesets, imagesets/status, nodemirrorstatuses, nodemirrorstatuses/status]
  verbs: [get, list, watch]
- apiGroups: [peili.dev]
  resources: [loadedimages, loadedimages/status]
  verbs: [get, list, watch]

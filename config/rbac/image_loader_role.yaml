# Loads and unloads images. This can replace every image whose name a RegistryMirror allows. Not aggregated.
# An upload also needs pods and pods/portforward in the operator's namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: peili-image-loader
rules:
- apiGroups: [peili.dev]
  resources: [loadedimages]
  verbs: [get, list, watch, create, update, patch, delete]
- apiGroups: [peili.dev]
  resources: [registrymirrors]
  verbs: [get, list]

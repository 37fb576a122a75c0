{{- /* Made by `make chart` from the kustomizations below config; do not edit. */ -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: peili-operator
  {{- with .Values.commonLabels }}
  labels:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
rules:
- apiGroups:
  - peili.dev
  resources:
  - registrymirrors
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - peili.dev
  resources:
  - registrymirrors/status
  verbs:
  - patch
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  resourceNames:
  - registrymirrors.peili.dev
  verbs:
  - get
- apiGroups:
  - peili.dev
  resources:
  - nodemirrorstatuses
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - peili.dev
  resources:
  - nodemirrorstatuses/status
  verbs:
  - patch
- apiGroups:
  - peili.dev
  resources:
  - imagesets
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - peili.dev
  resources:
  - imagesets/status
  verbs:
  - patch
- apiGroups:
  - peili.dev
  resources:
  - loadedimages
  verbs:
  - get
  - list
  - watch
  - patch
  - delete
- apiGroups:
  - peili.dev
  resources:
  - loadedimages/status
  verbs:
  - patch
- apiGroups:
  - ""
  resources:
  - nodes
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - ""
  resources:
  - namespaces
  verbs:
  - list
  - watch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch

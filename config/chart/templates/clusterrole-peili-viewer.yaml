{{- /* Made by `make chart` from the kustomizations below config; do not edit. */ -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: peili-viewer
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    {{- with .Values.commonLabels }}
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
  - registrymirrors/status
  - imagesets
  - imagesets/status
  - nodemirrorstatuses
  - nodemirrorstatuses/status
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - peili.dev
  resources:
  - loadedimages
  - loadedimages/status
  verbs:
  - get
  - list
  - watch

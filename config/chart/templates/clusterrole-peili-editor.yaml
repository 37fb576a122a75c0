{{- /* Made by `make chart` from the kustomizations below config; do not edit. */ -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: peili-editor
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
  - imagesets
  - loadedimages
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - delete
- apiGroups:
  - peili.dev
  resources:
  - registrymirrors/status
  - imagesets/status
  - loadedimages/status
  - nodemirrorstatuses
  - nodemirrorstatuses/status
  verbs:
  - get
  - list
  - watch

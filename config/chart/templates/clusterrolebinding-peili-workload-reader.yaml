{{- /* Made by `make chart` from the kustomizations below config; do not edit. */ -}}
{{- if (.Values.workloads).enabled }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: peili-workload-reader
  {{- with .Values.commonLabels }}
  labels:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: peili-workload-reader
subjects:
- kind: ServiceAccount
  name: peili-operator
  namespace: {{ .Release.Namespace }}
{{- end }}

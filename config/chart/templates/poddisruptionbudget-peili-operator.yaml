{{- /* Made by `make chart` from the kustomizations below config; do not edit. */ -}}
{{- if .Values.podDisruptionBudget.enabled }}
{{- if semverCompare ">=1.25.0-0" .Capabilities.KubeVersion.Version }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: peili-operator
  namespace: {{ .Release.Namespace }}
  {{- with .Values.commonLabels }}
  labels:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  maxUnavailable: {{ .Values.podDisruptionBudget.maxUnavailable }}
  selector:
    matchLabels:
      app.kubernetes.io/name: peili
      app.kubernetes.io/component: operator
    matchExpressions:
    - key: peili.dev/evictable
      operator: DoesNotExist
{{- else }}
apiVersion: policy/v1beta1
kind: PodDisruptionBudget
metadata:
  name: peili-operator
  namespace: {{ .Release.Namespace }}
  {{- with .Values.commonLabels }}
  labels:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  maxUnavailable: {{ .Values.podDisruptionBudget.maxUnavailable }}
  selector:
    matchLabels:
      app.kubernetes.io/name: peili
      app.kubernetes.io/component: operator
    matchExpressions:
    - key: peili.dev/evictable
      operator: DoesNotExist
{{- end }}
{{- end }}

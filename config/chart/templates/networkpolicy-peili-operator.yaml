{{- /* Made by `make chart` from the kustomizations below config; do not edit. */ -}}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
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
  podSelector:
    matchLabels:
      app.kubernetes.io/name: peili
      app.kubernetes.io/part-of: peili
  policyTypes:
  - Ingress
  - Egress
  ingress:
  - ports:
    - port: health
    - port: metrics
  egress:
  - {}
{{- end }}

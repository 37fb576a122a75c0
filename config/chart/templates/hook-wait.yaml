{{- /* Made by `make chart` from the kustomizations below config; do not edit. */ -}}
{{- if include "peili.mirrorsAreHooks" . }}
apiVersion: batch/v1
kind: Job
metadata:
  name: peili-wait
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: peili
    app.kubernetes.io/component: wait
    app.kubernetes.io/part-of: peili
    {{- with .Values.commonLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    helm.sh/hook: "post-install,post-upgrade"
    helm.sh/hook-weight: "0"
    helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"
    helm.sh/hook-output-log-policy: hook-failed
    {{- with .Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  backoffLimit: 2
  template:
    metadata:
      labels:
        app.kubernetes.io/name: peili
        app.kubernetes.io/component: wait
        app.kubernetes.io/part-of: peili
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        kubectl.kubernetes.io/default-container: wait
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: peili-operator
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: wait
        image: {{ include "peili.image" (list .Values.image .) }}
        imagePullPolicy: {{ include "peili.pullPolicy" . }}
        terminationMessagePolicy: FallbackToLogsOnError
        args:
        - wait
        - "--timeout=2m"
        {{- with .Values.resources }}
        resources:
          {{- toYaml . | nindent 10 }}
        {{- end }}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
      {{- with (concat (default (list) .Values.tolerations) (ternary (list (dict "key" .Values.startupTaint "operator" "Exists")) (list) (ne .Values.startupTaint ""))) }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      restartPolicy: Never
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}

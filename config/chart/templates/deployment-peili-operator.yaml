{{- /* Made by `make chart` from the kustomizations below config; do not edit. */ -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: peili-operator
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: peili
    app.kubernetes.io/component: operator
    app.kubernetes.io/part-of: peili
    {{- with .Values.commonLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with .Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      app.kubernetes.io/name: peili
      app.kubernetes.io/component: operator
  template:
    metadata:
      labels:
        app.kubernetes.io/name: peili
        app.kubernetes.io/component: operator
        app.kubernetes.io/part-of: peili
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        kubectl.kubernetes.io/default-container: operator
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: peili-operator
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: operator
        image: {{ include "peili.image" (list .Values.image .) }}
        imagePullPolicy: {{ include "peili.pullPolicy" . }}
        terminationMessagePolicy: FallbackToLogsOnError
        args:
        - run
        {{- with .Values.logLevel }}
        - --log-level={{ . }}
        {{- end }}
        {{- with .Values.logFormat }}
        - --log-format={{ . }}
        {{- end }}
        {{- with .Values.startupTaint }}
        - --startup-taint={{ . }}
        {{- end }}
        {{- with .Values.writesPerSecond }}
        - --writes-per-second={{ . }}
        {{- end }}
        {{- with (.Values.leaderElection).leaseDuration }}
        - --leader-elect-lease-duration={{ . }}
        {{- end }}
        {{- with (.Values.leaderElection).renewDeadline }}
        - --leader-elect-renew-deadline={{ . }}
        {{- end }}
        {{- with (.Values.leaderElection).retryPeriod }}
        - --leader-elect-retry-period={{ . }}
        {{- end }}
        env:
        - name: PEILI_AGENT_IMAGE
          value: {{ include "peili.image" (list .Values.agentImage .) }}
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        - name: MALLOC_ARENA_MAX
          value: "1"
        ports:
        - name: health
          containerPort: 8081
          protocol: TCP
        - name: metrics
          containerPort: 8080
          protocol: TCP
        livenessProbe:
          httpGet:
            path: "/healthz"
            port: health
          initialDelaySeconds: 10
          periodSeconds: 20
          timeoutSeconds: 5
        readinessProbe:
          httpGet:
            path: "/readyz"
            port: health
          periodSeconds: 5
          timeoutSeconds: 5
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
      {{- with (include "peili.operatorAffinity" . | fromJson) }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}

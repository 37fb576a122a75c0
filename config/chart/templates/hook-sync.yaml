{{- /* Made by `make chart` from the kustomizations below config; do not edit. */ -}}
{{- if or (include "peili.jobCreatesMirrors" .) (include "peili.upgradeNeedsJobs" .) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: peili-sync
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: peili
    app.kubernetes.io/component: sync
    app.kubernetes.io/part-of: peili
    {{- with .Values.commonLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    helm.sh/hook: {{ ternary "post-upgrade" "post-install,post-upgrade,post-rollback" (empty (include "peili.jobCreatesMirrors" .)) }}
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"
    helm.sh/hook-output-log-policy: hook-failed
    {{- with .Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: peili-sync
  labels:
    app.kubernetes.io/name: peili
    app.kubernetes.io/component: sync
    app.kubernetes.io/part-of: peili
    {{- with .Values.commonLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    helm.sh/hook: {{ ternary "post-upgrade" "post-install,post-upgrade,post-rollback" (empty (include "peili.jobCreatesMirrors" .)) }}
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"
    helm.sh/hook-output-log-policy: hook-failed
    {{- with .Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
rules:
- apiGroups:
  - peili.dev
  resources:
  - registrymirrors
  verbs:
  - list
  - create
  - patch
  - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: peili-sync
  labels:
    app.kubernetes.io/name: peili
    app.kubernetes.io/component: sync
    app.kubernetes.io/part-of: peili
    {{- with .Values.commonLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    helm.sh/hook: {{ ternary "post-upgrade" "post-install,post-upgrade,post-rollback" (empty (include "peili.jobCreatesMirrors" .)) }}
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"
    helm.sh/hook-output-log-policy: hook-failed
    {{- with .Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: peili-sync
subjects:
- kind: ServiceAccount
  name: peili-sync
  namespace: {{ .Release.Namespace }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: peili-sync
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: peili
    app.kubernetes.io/component: sync
    app.kubernetes.io/part-of: peili
    {{- with .Values.commonLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    helm.sh/hook: {{ ternary "post-upgrade" "post-install,post-upgrade,post-rollback" (empty (include "peili.jobCreatesMirrors" .)) }}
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
        app.kubernetes.io/component: sync
        app.kubernetes.io/part-of: peili
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        kubectl.kubernetes.io/default-container: sync
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: peili-sync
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
      - name: sync
        image: {{ include "peili.image" (list .Values.image .) }}
        imagePullPolicy: {{ include "peili.pullPolicy" . }}
        terminationMessagePolicy: FallbackToLogsOnError
        args:
        - sync
        - "--helm-release={{ .Release.Namespace }}/{{ .Release.Name }}"
        - {{ include "peili.argument" (print "--registry-mirrors=" (include "peili.mirrorSpecs" .)) }}
        - {{ include "peili.argument" (print "--metadata=" (include "peili.mirrorMetadata" .)) }}
        {{- with include "peili.jobCreatesMirrors" . }}
        - --create
        {{- end }}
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
      {{- with (include "peili.jobAffinity" . | fromJson) }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      restartPolicy: Never
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}

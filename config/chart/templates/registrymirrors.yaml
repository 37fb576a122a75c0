{{- /* Written by hand. _mirrors.tpl explains why a Job creates these in the first revision. */ -}}
{{- $isCreatedByJob := include "peili.jobCreatesMirrors" . }}
{{- /* Only a cluster reports kinds. Without one, as in helm template, they stay in the output: whoever applies it may prune. */ -}}
{{- $hasCluster := .Capabilities.APIVersions.Has "apps/v1/Deployment" }}
{{- if not (and $isCreatedByJob $hasCluster) }}
{{- $metadata := include "peili.mirrorMetadata" . | fromJson }}
{{- $live := include "peili.liveMirrors" . | fromJson }}
{{- range $name, $spec := include "peili.mirrorSpecs" . | fromJson }}
---
apiVersion: peili.dev/v1alpha1
kind: RegistryMirror
metadata:
  name: {{ quote $name }}
  labels:
    {{- if $isCreatedByJob }}
    app.kubernetes.io/managed-by: Helm
    {{- end }}
    {{- toYaml $metadata.labels | nindent 4 }}
  annotations:
    {{- if $isCreatedByJob }}
    meta.helm.sh/release-name: {{ quote $.Release.Name }}
    meta.helm.sh/release-namespace: {{ quote $.Release.Namespace }}
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-weight: "1"
    # Helm's default, before-hook-creation, would delete an existing RegistryMirror and so release its nodes.
    helm.sh/hook-delete-policy: hook-failed
    helm.sh/resource-policy: keep
    {{- else if include "peili.isKept" (default (dict) (get $live $name)) }}
    helm.sh/resource-policy: keep
    {{- end }}
    {{- toYaml $metadata.annotations | nindent 4 }}
    peili.dev/helm-values: {{ toJson $spec | quote }}
spec:
  {{- toYaml $spec | nindent 2 }}
{{- end }}
{{- end }}

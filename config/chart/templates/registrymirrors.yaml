{{- /* Written by hand. _mirrors.tpl explains why a Job creates these in the first revision. */ -}}
{{- if not (include "peili.jobCreatesMirrors" .) }}
{{- $metadata := include "peili.mirrorMetadata" . | fromJson }}
{{- $live := include "peili.liveMirrors" . | fromJson }}
{{- range $name, $spec := include "peili.mirrorSpecs" . | fromJson }}
---
apiVersion: peili.dev/v1alpha1
kind: RegistryMirror
metadata:
  name: {{ quote $name }}
  labels:
    {{- toYaml $metadata.labels | nindent 4 }}
  annotations:
    {{- if not (include "peili.isHelm" $) }}
    {{- /* Argo CD would obey a "keep" that an installation by Helm has left. */}}
    helm.sh/resource-policy: delete
    {{- else if include "peili.isKept" (default (dict) (get $live $name)) }}
    helm.sh/resource-policy: keep
    {{- end }}
    {{- toYaml $metadata.annotations | nindent 4 }}
    peili.dev/helm-values: {{ toJson $spec | quote }}
spec:
  {{- toYaml $spec | nindent 2 }}
{{- end }}
{{- end }}

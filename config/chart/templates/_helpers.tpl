{{/*
The repository of an image: of a list of its values and the chart. imageRegistry moves only the two default repositories.
The defaults of 0.9.0 count as today's, because --reuse-values passes them on, and the project does not own their domain.
*/}}
{{- define "peili.repository" -}}
{{- $former := "^peili[.]dev/peili-(operator|agent)$" -}}
{{- $repository := regexReplaceAll $former (index . 0).repository "placeholder.peili.invalid/peili-${1}" -}}
{{- $chart := index . 1 -}}
{{- $defaults := list "placeholder.peili.invalid/peili-operator" "placeholder.peili.invalid/peili-agent" -}}
{{- if and $chart.Values.imageRegistry (has $repository $defaults) -}}
{{- $chart.Values.imageRegistry }}/{{ base $repository }}
{{- else -}}
{{- $repository }}
{{- end -}}
{{- end }}

{{/* The name of an image, of the same list. */}}
{{- define "peili.image" -}}
{{- $image := index . 0 -}}
{{- include "peili.repository" . }}:{{ $image.tag | default (index . 1).Chart.AppVersion }}{{ with $image.digest }}@{{ . }}{{ end }}
{{- end }}

{{/* Pull policy of the operator's image. The placeholder names images that were imported into the nodes. */}}
{{- define "peili.pullPolicy" -}}
{{- $repository := include "peili.repository" (list .Values.image .) -}}
{{- .Values.image.pullPolicy | default (ternary "Never" "IfNotPresent" (hasPrefix "placeholder.peili.invalid/" $repository)) }}
{{- end }}

{{/* The node affinity of the values, as JSON. Each of its required terms also demands an architecture that Peili has images for. */}}
{{- define "peili.jobAffinity" -}}
  {{- $key := "requiredDuringSchedulingIgnoredDuringExecution" -}}
  {{- $rules := deepCopy (default (dict) (.Values.affinity).nodeAffinity) -}}
  {{- $terms := get (default (dict) (get $rules $key)) "nodeSelectorTerms" | default (list) -}}
  {{- $architecture := dict "key" "kubernetes.io/arch" "operator" "In" "values" (list "amd64" "arm64") -}}
  {{- range $terms -}}
    {{- /* An empty term matches no node. */ -}}
    {{- if or .matchExpressions .matchFields -}}
      {{- $_ := set . "matchExpressions" (append (default (list) .matchExpressions) $architecture) -}}
    {{- end -}}
  {{- end -}}
  {{- $terms = $terms | default (list (dict "matchExpressions" (list $architecture))) -}}
  {{- dict "nodeAffinity" (set $rules $key (dict "nodeSelectorTerms" $terms)) | toJson -}}
{{- end }}

{{/* The same with the values' rules about other pods, which would keep a Job from the operator's nodes. */}}
{{- define "peili.operatorAffinity" -}}
  {{- merge (include "peili.jobAffinity" . | fromJson) (omit (default (dict) .Values.affinity) "nodeAffinity") | toJson -}}
{{- end }}

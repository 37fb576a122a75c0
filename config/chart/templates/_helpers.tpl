{{/* The repository of an image: of a list of its values and the chart. imageRegistry moves only the two default repositories. */}}
{{- define "peili.repository" -}}
{{- $repository := (index . 0).repository -}}
{{- $chart := index . 1 -}}
{{- if and $chart.Values.imageRegistry (has $repository (list "peili.dev/peili-operator" "peili.dev/peili-agent")) -}}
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

{{/* Pull policy of the operator's image. peili.dev names images that were imported into the nodes; the project runs no registry there. */}}
{{- define "peili.pullPolicy" -}}
{{- $repository := include "peili.repository" (list .Values.image .) -}}
{{- .Values.image.pullPolicy | default (ternary "Never" "IfNotPresent" (hasPrefix "peili.dev/" $repository)) }}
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

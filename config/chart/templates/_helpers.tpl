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

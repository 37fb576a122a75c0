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

{{/*
Whether RegistryMirrors have to wait for their definition, which comes with this very release: Helm maps every object to an API before it creates the first. They are created by a hook then,
marked as Helm's own, and are ordinary objects of the release from the next upgrade on. The first revision does not have them then, so a rollback to it would delete them and give their
nodes back: Helm is told to keep them, and the Job peili-sync does for them what Helm does not, after an upgrade and after that rollback.
*/}}
{{- define "peili.mirrorsAreHooks" -}}
{{- if and .Values.registryMirrors (not (.Capabilities.APIVersions.Has "peili.dev/v1alpha1/RegistryMirror")) -}}
{{- if not .Values.crds.install -}}
{{- fail "registryMirrors need the definition of RegistryMirror, which this cluster does not have: set crds.install=true, or apply crds/manifests first" -}}
{{- end -}}
true
{{- end -}}
{{- end }}

{{/* Whether Helm is to keep a RegistryMirror, of a list of the chart and the object in the cluster: one that a hook created. Without a cluster, as for Argo CD, none. */}}
{{- define "peili.isKept" -}}
{{- $chart := index . 0 -}}
{{- $annotations := dig "metadata" "annotations" (dict) (index . 1) -}}
{{- if and $chart.Release.IsUpgrade (eq (toString (get $annotations "meta.helm.sh/release-name")) $chart.Release.Name) (or (hasKey $annotations "helm.sh/hook") (hasKey $annotations "helm.sh/resource-policy")) -}}
true
{{- end -}}
{{- end }}

{{/*
Whether this revision has the Job peili-sync. The one that creates RegistryMirrors by a hook has it for a rollback. An upgrade has it for a kept RegistryMirror that left the values,
or that the last revision does not contain, which the hook's annotation marks: Helm 3 adopts that one without updating it.
*/}}
{{- define "peili.needsSync" -}}
{{- $mirrors := default (dict) .Values.registryMirrors -}}
{{- include "peili.mirrorsAreHooks" . -}}
{{- if and .Release.IsUpgrade (.Capabilities.APIVersions.Has "peili.dev/v1alpha1/RegistryMirror") -}}
{{- range (lookup "peili.dev/v1alpha1" "RegistryMirror" "" "").items -}}
{{- $annotations := default (dict) .metadata.annotations -}}
{{- if and (include "peili.isKept" (list $ .)) (not (hasKey $annotations "kubectl.kubernetes.io/last-applied-configuration")) -}}
{{- if or (hasKey $annotations "helm.sh/hook") (not (hasKey $mirrors .metadata.name)) -}}
true
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* The values for that Job. Kubernetes reads $$ in its arguments as $, and expands $(NAME). */}}
{{- define "peili.syncMirrors" -}}
--registry-mirrors={{ default (dict) .Values.registryMirrors | toJson | replace "$" "$$" }}
{{- end }}

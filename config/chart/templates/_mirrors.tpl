{{/*
An upgrade sets the fields of a RegistryMirror that the values name, removes those that left the values, and keeps all others.
The annotation peili.dev/helm-values records the named fields. The Jobs peili-prepare and peili-sync step in where Helm falls short:

- Helm maps every object to an API before it creates the CRDs. So peili-sync creates the RegistryMirrors of the revision that installs
  the CRD, and the next upgrade adopts them. They are marked to be kept, or a rollback to that revision would release their nodes.
- Helm 3 compares only its manifests. It neither updates an object that it adopts, nor resets a field that somebody has changed.
- Helm 4 fails on such a field with a conflict, and merges lists that others have added to.
- Helm 4 and Flux remove only the fields that they alone own, and wait for the RegistryMirror before peili-sync runs. So peili-prepare
  already removes fields that left the values, or a bad value could never be taken out.
*/}}

{{/*
Not empty if Helm itself talks to the cluster; only then does the chart have Jobs. helm template names no kinds, and Argo CD only those
that it can watch.
*/}}
{{- define "peili.isHelm" -}}
  {{- if .Capabilities.APIVersions.Has "authentication.k8s.io/v1/TokenReview" }}true{{ end -}}
{{- end }}

{{/* Not empty if this revision installs the CRD, so that the Job must create its RegistryMirrors. */}}
{{- define "peili.jobCreatesMirrors" -}}
  {{- $hasDefinition := .Capabilities.APIVersions.Has "peili.dev/v1alpha1/RegistryMirror" -}}
  {{- if and .Values.registryMirrors (include "peili.isHelm" .) (not $hasDefinition) -}}
    {{- if not .Values.crds.install -}}
      {{- fail "registryMirrors need their CRD, which this cluster lacks: set crds.install=true, or apply crds/manifests first" -}}
    {{- end -}}
    true
  {{- end -}}
{{- end }}

{{/* The release's RegistryMirrors in the cluster, as a JSON map by name. Empty without a cluster, as under Argo CD. */}}
{{- define "peili.liveMirrors" -}}
  {{- $mirrors := dict -}}
  {{- if and .Release.IsUpgrade (.Capabilities.APIVersions.Has "peili.dev/v1alpha1/RegistryMirror") -}}
    {{- range (lookup "peili.dev/v1alpha1" "RegistryMirror" "" "").items -}}
      {{- if eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" .) $.Release.Name -}}
        {{- $_ := set $mirrors .metadata.name (omit . "status") -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
  {{- toJson $mirrors -}}
{{- end }}

{{/* Not empty if Helm must keep this live RegistryMirror. Charts before 0.7.0 created it as a hook. */}}
{{- define "peili.isKept" -}}
  {{- if pick (dig "metadata" "annotations" (dict) .) "helm.sh/hook" "helm.sh/resource-policy" }}true{{ end -}}
{{- end }}

{{/* Not empty if this upgrade needs the two Jobs. */}}
{{- define "peili.upgradeNeedsJobs" -}}
  {{- $specs := include "peili.mirrorSpecs" . | fromJson -}}
  {{- range $name, $live := include "peili.liveMirrors" . | fromJson -}}
    {{- $annotations := $live.metadata.annotations -}}
    {{- if hasKey $specs $name -}}
      {{- if pick $annotations "helm.sh/hook" "peili.dev/helm-former-values" }}true{{ end -}}
      {{- include "peili.hasDrifted" (dict "values" (include "peili.recordedValues" $live | fromJson) "live" $live.spec) -}}
      {{- /* Helm 4 would add the values' prefixes to the default one. */ -}}
      {{- $prefixes := pick (dig "loadedImages" (dict) (default (dict) (get $specs $name))) "prefixes" -}}
      {{- include "peili.hasDrifted" (dict "values" $prefixes "live" $live.spec.loadedImages) -}}
      {{- range $live.metadata.managedFields -}}
        {{- if and (ne (toString .manager) "helm") (dig "fieldsV1" "f:spec" "" .) }}true{{ end -}}
      {{- end -}}
    {{- else if not (hasKey $annotations "kubectl.kubernetes.io/last-applied-configuration") -}}
      {{- include "peili.isKept" $live -}}
    {{- end -}}
  {{- end -}}
{{- end }}

{{/* The fields that the last revision named in this live RegistryMirror, as JSON. */}}
{{- define "peili.recordedValues" -}}
  {{- dig "metadata" "annotations" "peili.dev/helm-values" "{}" . -}}
{{- end }}

{{/* Not empty if a field of .values differs in .live. A removed field or list item leaves no trace in managedFields. */}}
{{- define "peili.hasDrifted" -}}
  {{- range $name, $value := .values -}}
    {{- $live := get (default (dict) $.live) $name -}}
    {{- if kindIs "map" $value -}}
      {{- include "peili.hasDrifted" (dict "values" $value "live" $live) -}}
    {{- else if not (deepEqual $value $live) -}}
      true
    {{- end -}}
  {{- end -}}
{{- end }}

{{/* The specs of this revision, as a JSON map by name. */}}
{{- define "peili.mirrorSpecs" -}}
  {{- $specs := default (dict) .Values.registryMirrors | toJson | fromJson -}}
  {{- $mirrors := include "peili.liveMirrors" . | fromJson -}}
  {{- range $name, $spec := $specs -}}
    {{- $live := default (dict) (get $mirrors $name) -}}
    {{- $former := include "peili.recordedValues" $live | fromJson -}}
    {{- range dig "metadata" "managedFields" (list) $live -}}
      {{- $writesValues := hasKey (dig "fieldsV1" "f:metadata" "f:annotations" (dict) .) "f:peili.dev/helm-values" -}}
      {{- if not (or $writesValues (eq (toString .manager) "helm")) -}}
        {{- include "peili.keepSections" (dict "spec" $spec "former" $former "owned" (dig "fieldsV1" "f:spec" (dict) .)) -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
  {{- toJson $specs -}}
{{- end }}

{{/*
Helm 3 deletes a whole section, such as loadedImages, when it leaves the manifest. So this adds an empty section to .spec for each one of
.former in which another manager has fields. .owned has that manager's fields.
*/}}
{{- define "peili.keepSections" -}}
  {{- range $name, $former := .former -}}
    {{- $owned := get $.owned (print "f:" $name) -}}
    {{- if and (kindIs "map" $former) $owned -}}
      {{- $section := default (dict) (get $.spec $name) -}}
      {{- $_ := set $.spec $name $section -}}
      {{- include "peili.keepSections" (dict "spec" $section "former" $former "owned" $owned) -}}
    {{- end -}}
  {{- end -}}
{{- end }}

{{/* The labels and annotations of every RegistryMirror, as JSON. Argo CD creates wave 1 after the operator, and deletes it first. */}}
{{- define "peili.mirrorMetadata" -}}
  {{- $labels := merge (dict "app.kubernetes.io/part-of" "peili") (default (dict) .Values.commonLabels) -}}
  {{- $annotations := merge (dict) (default (dict) .Values.commonAnnotations) (dict "argocd.argoproj.io/sync-wave" "1") -}}
  {{- toJson (dict "labels" $labels "annotations" $annotations) -}}
{{- end }}

{{/* A text as the argument of a container. Kubernetes reads $$ as $, and expands $(NAME). */}}
{{- define "peili.argument" -}}
  {{- replace "$" "$$" . | quote -}}
{{- end }}

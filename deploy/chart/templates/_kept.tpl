{{- /*
Values that are null keep what the release has. Installed releases differ in these values, so any fixed default would change
some of them: it would open a port, need a further right, or take away a quota that GKE demands.
*/}}

{{- /* Takes (list root value apiVersion kind). Not empty if the release gets its object of that kind. */}}
{{- define "postern.wants" -}}
{{- $release := (index . 0).Release }}
{{- $value := index . 1 }}
{{- if $value }}true
{{- else if and (kindIs "invalid" $value) $release.IsUpgrade }}
  {{- $existing := lookup (index . 2) (index . 3) $release.Namespace $release.Name }}
  {{- if eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $existing) $release.Name }}true{{ end }}
{{- end }}
{{- end }}

{{- define "postern.priorityClassName" -}}
{{- if not (kindIs "invalid" .Values.priorityClassName) }}
  {{- .Values.priorityClassName }}
{{- else if .Release.IsUpgrade }}
  {{- lookup "apps/v1" "Deployment" .Release.Namespace .Release.Name | dig "spec" "template" "spec" "priorityClassName" "" }}
{{- end }}
{{- end }}

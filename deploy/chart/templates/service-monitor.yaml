{{- /* `helm upgrade --reuse-values` has no defaults for newer values. */}}
{{- $monitor := .Values.serviceMonitor | default dict }}
{{- if $monitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ merge (include "postern.labels" . | fromYaml) ($monitor.labels | default dict) | toJson }}
spec:
  selector:
    matchLabels: {{ include "postern.labels" . }}
  endpoints:
  - port: https
    scheme: https
    path: /metrics
    # The label `cluster` names the cluster that called, also where Prometheus has a label of that name.
    honorLabels: true
    # The alerts look for this job, whatever the name of the release is.
    relabelings: [{action: replace, targetLabel: job, replacement: postern}]
    authorization:
      credentials: {name: {{ $monitor.tokenSecret | default "postern-status" | quote }}, key: token}
    tlsConfig:
      serverName: {{ $monitor.serverName | default (printf "%s.%s.svc" .Release.Name .Release.Namespace) | quote }}
      ca:
        secret: {name: {{ .Values.tls.secret | quote }}, key: {{ $monitor.caKey | default "tls.crt" | quote }}}
{{- end }}

{{- if include "postern.wants" (list . .Values.networkPolicy "networking.k8s.io/v1" "NetworkPolicy") }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "postern.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{ include "postern.labels" . }}
  policyTypes: [Ingress]
  # The API server is not a Pod, so no selector can name it as the only caller.
  ingress:
  - ports:
    - port: 8443
    {{- /* The default port stays open, for the old Pods while new ones move to another. */}}
    {{- $port := .Values.port | default 8443 | int }}
    {{- if ne $port 8443 }}
    - port: {{ $port }}
    {{- end }}
{{- end }}

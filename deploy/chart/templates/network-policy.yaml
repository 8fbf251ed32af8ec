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
  - ports: [{port: 8443}]
{{- end }}

{{- $class := include "postern.priorityClassName" . }}
{{- if and (hasPrefix "system-" $class) (include "postern.wants" (list . .Values.resourceQuota "v1" "ResourceQuota")) }}
apiVersion: v1
kind: ResourceQuota
metadata:
  {{- include "postern.metadata" . | nindent 2 }}
spec:
  scopeSelector:
    matchExpressions:
    - {scopeName: PriorityClass, operator: In, values: [{{ quote $class }}]}
{{- end }}

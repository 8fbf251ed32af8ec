{{- /* `helm upgrade --reuse-values` has no defaults for newer values. */}}
{{- $port := .Values.port | default 8443 | int }}
{{- if or (lt $port 1024) (gt $port 65535) }}
{{- fail "`port` must be from 1024 to 65535, because the server does not run as root" }}
{{- end }}
{{- if and .Values.hostNetwork (eq $port 10250) }}
{{- fail "with `hostNetwork`, the port 10250 is the kubelet's: choose another" }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "postern.metadata" . | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  strategy:
    {{- if and .Values.hostNetwork (gt (int .Values.replicas) 1) }}
    # A node has room for one Pod, so an old one may have to go first.
    rollingUpdate: {maxUnavailable: 1}
    {{- else }}
    rollingUpdate: {maxUnavailable: 0}
    {{- end }}
  selector:
    matchLabels: {{ include "postern.labels" . }}
  template:
    metadata:
      labels: {{ merge (include "postern.labels" . | fromYaml) (.Values.podLabels | default dict) | toJson }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      serviceAccountName: {{ .Release.Name | quote }}
      # A Service named postern would set POSTERN_PORT to tcp://<address>.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 45
      {{- if .Values.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      priorityClassName: {{ include "postern.priorityClassName" . | quote }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ merge (dict) (.Values.nodeSelector | default dict) (dict "kubernetes.io/os" "linux") | toJson }}
      tolerations: {{ toJson .Values.tolerations }}
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {{ include "postern.labels" . }}
      affinity:
        {{- range $kind, $rules := .Values.affinity }}
        {{ $kind }}: {{ toJson $rules }}
        {{- end }}
        {{- if not (hasKey (.Values.affinity | default dict) "podAntiAffinity") }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{ include "postern.labels" . }}
        {{- end }}
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: postern
        image: {{ .Values.image | default (index .Chart.Annotations "postern.dev/image") | required "this chart is not from a release, so it has no image: set `image` to one that you built from the Dockerfile" | quote }}
        env:
        - name: POSTERN_STORE
          value: {{ required "set `store` as in postern.yaml" .Values.store | quote }}
        - name: POSTERN_PUBLIC_KEYS
          value: {{ join "," .Values.publicKeys | required "set `publicKeys` as in postern.yaml" | quote }}
        - name: POSTERN_CLUSTERS
          value: {{ join "," .Values.clusters | quote }}
        - {name: POSTERN_TLS_CERT, value: /tls/tls.crt}
        - {name: POSTERN_TLS_KEY, value: /tls/tls.key}
        {{- if ne $port 8443 }}
        - {name: POSTERN_PORT, value: {{ quote $port }}}
        {{- end }}
        {{- with .Values.registryIdentity }}
        - {name: POSTERN_REGISTRY_IDENTITY, value: {{ join "," . | quote }}}
        {{- end }}
        {{- if .Values.envSecret }}
        - {name: POSTERN_SECRETS_DIR, value: /secrets}
        {{- end }}
        {{- if .Values.tls.clientCaConfigMap }}
        - {name: POSTERN_TLS_CLIENT_CA, value: /client-ca/ca.crt}
        {{- end }}
        {{- if .Values.registryCaConfigMap }}
        - {name: NODE_EXTRA_CA_CERTS, value: /registry-ca/ca.crt}
        {{- end }}
        {{- range $name, $value := .Values.env }}
        {{- if has $name (list "POSTERN_UNSEALING_KEY" "POSTERN_STORE_SECRET_ACCESS_KEY" "AWS_SECRET_ACCESS_KEY") }}
        {{- fail (printf "env.%s is a secret: put it into the Secret of `envSecret`" $name) }}
        {{- end }}
        - name: {{ quote $name }}
          value: {{ quote $value }}
        {{- end }}
        ports:
        - {name: https, containerPort: {{ $port }}{{ if .Values.hostNetwork }}, hostPort: {{ $port }}{{ end }}}
        lifecycle:
          preStop:
            # Requests still arrive until the Service has dropped the Pod.
            exec:
              command: [node, -e, "setTimeout(() => {}, 8000)"]
        readinessProbe:
          httpGet: {scheme: HTTPS, path: /readyz, port: https}
          periodSeconds: 5
          timeoutSeconds: 3
        livenessProbe:
          httpGet: {scheme: HTTPS, path: /healthz, port: https}
          timeoutSeconds: 3
          failureThreshold: 6
        resources: {{ toJson .Values.resources }}
        securityContext:
          # The files of a Secret belong to this group.
          runAsGroup: 0
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: tls, mountPath: /tls, readOnly: true}
        {{- if .Values.envSecret }}
        - {name: secrets, mountPath: /secrets, readOnly: true}
        {{- end }}
        {{- if .Values.tls.clientCaConfigMap }}
        - {name: client-ca, mountPath: /client-ca, readOnly: true}
        {{- end }}
        {{- if .Values.registryCaConfigMap }}
        - {name: registry-ca, mountPath: /registry-ca, readOnly: true}
        {{- end }}
      volumes:
      - name: tls
        secret:
          secretName: {{ .Values.tls.secret | quote }}
          defaultMode: 288 # 0440
      {{- with .Values.envSecret }}
      - name: secrets
        secret:
          secretName: {{ quote . }}
          defaultMode: 288 # 0440
      {{- end }}
      {{- with .Values.tls.clientCaConfigMap }}
      - name: client-ca
        configMap:
          name: {{ quote . }}
      {{- end }}
      {{- with .Values.registryCaConfigMap }}
      - name: registry-ca
        configMap:
          name: {{ quote . }}
      {{- end }}

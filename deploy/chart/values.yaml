# A released chart knows its image. Set another one only for a mirror, or for a build from a clone.
image: ""
imagePullSecrets: []

# As in postern.yaml. The store must be a bucket.
store: ""
publicKeys: []

# A Pod is ready only when it has the policies of these clusters. Name them after the first `postern sync`.
clusters: []

# More settings (docs/reference/settings.md). Secrets do not belong here.
env:
  POSTERN_LOG_LEVEL: warn
  # For traces (docs/operate/traces.md).
  # OTEL_EXPORTER_OTLP_ENDPOINT: http://collector.monitoring:4318

# The chart makes no Secret, so the state of a release holds no key.
# A Secret with POSTERN_UNSEALING_KEY, and with the credentials of the store unless the service account has a role.
envSecret: postern-server
tls:
  # A Secret of the type kubernetes.io/tls, for <release>.<namespace>.svc.
  secret: postern-tls
  # A ConfigMap with `ca.crt`. With it, reviews need a client certificate of this authority.
  clientCaConfigMap: ""

# A ConfigMap with `ca.crt`: the private certificate authorities of a proxy, or of registries whose images are verified.
registryCaConfigMap: ""

# Registries of ECR, Artifact Registry or ACR to which the server logs in by its workload identity.
registryIdentity: []

# For an API server that cannot reach Pods, or only on certain ports (docs/operate/pods.md#the-hosts-network-and-another-port).
hostNetwork: false
port: 8443

service:
  port: 443
  type: "" # ClusterIP, unless you name another
  annotations: {}

# For the Prometheus Operator (docs/operate/function.md#the-dashboard).
serviceMonitor:
  enabled: false
  # Those by which your Prometheus selects ServiceMonitors.
  labels: {}
  # A Secret with the content of .postern/status-token in its key `token`.
  tokenSecret: postern-status
  # The key in the Secret of `tls` with the certificate to trust: ca.crt, unless the server's is self-signed.
  caKey: tls.crt
  # A name that the server's certificate has. By default <release>.<namespace>.svc.
  serverName: ""

# The label app.kubernetes.io/name. Beside a local copy, it must not be `postern`. It cannot change later.
nameOverride: ""

# For a workload identity. Azure's needs a label of the Pods, and an annotation of the service account.
podLabels: {}
serviceAccount:
  annotations: {}

replicas: 2
resources:
  requests: {cpu: 100m, memory: 256Mi}
  limits: {memory: 1Gi}

# For the next three, null keeps what the release has, and is off in a new one. `postern init` turns them on.
# With a class below system-cluster-critical, or none (""), a workload can preempt the server.
priorityClassName: null
# GKE allows a class `system-…` only with a ResourceQuota. Elsewhere you can turn it off.
resourceQuota: null
# Allows calls to the server's port from anywhere, and no others. Turn it off if you have a narrower policy.
networkPolicy: null

podAnnotations: {}
# Added to kubernetes.io/os: linux.
nodeSelector: {}
# A `podAntiAffinity` replaces the default one, which prefers different nodes.
affinity: {}
tolerations: []

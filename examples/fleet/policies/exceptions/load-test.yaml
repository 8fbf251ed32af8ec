apiVersion: postern.dev/v1
kind: Exception
metadata:
  name: load-test
  annotations: {postern/clusters: env=dev}
spec:
  policies: [max-replicas]
  namespaces: [perf]
  objects: [{kind: Deployment, name: load-test}]
  reason: The load test needs as many replicas as production.
  owner: platform
  expires: 2099-03-31

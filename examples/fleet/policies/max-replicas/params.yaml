# The same ConfigMap once for each environment. The annotation selects clusters by their labels in postern.yaml.
apiVersion: v1
kind: ConfigMap
metadata:
  name: max-replicas
  namespace: kube-system
  annotations: {postern/clusters: env=dev}
data: {max: "3"}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: max-replicas
  namespace: kube-system
  annotations: {postern/clusters: env=prod}
data: {max: "20"}

# The prefixes of each ClusterSecretStore, one per line:
#   vault: |
#     teams/{namespace}/
#     shared/
apiVersion: v1
kind: ConfigMap
metadata:
  name: external-secret-keys
  namespace: kube-system
data: {}

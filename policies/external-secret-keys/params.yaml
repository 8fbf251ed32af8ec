# The prefixes of each ClusterSecretStore, one per line. One without {namespace} is read-only, unless `push: ` comes first:
#   vault: |
#     teams/{namespace}/
#     shared/
#     push: scratch/
apiVersion: v1
kind: ConfigMap
metadata:
  name: external-secret-keys
  namespace: kube-system
data: {}

# The namespaces of each issuer, one per line:
#   public: |
#     shop
apiVersion: v1
kind: ConfigMap
metadata:
  name: certificate-issuers
  namespace: kube-system
data: {}

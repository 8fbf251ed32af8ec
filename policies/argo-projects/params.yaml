# The reserved projects, one per line.
apiVersion: v1
kind: ConfigMap
metadata:
  name: argo-projects
  namespace: kube-system
data:
  projects: |
    default

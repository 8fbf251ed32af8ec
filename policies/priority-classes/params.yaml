# The namespaces of each class, one per line.
apiVersion: v1
kind: ConfigMap
metadata:
  name: priority-classes
  namespace: kube-system
data:
  system-cluster-critical: |
    kube-system
    calico-system
    calico-apiserver
    tigera-operator
    cilium
    gatekeeper-system
    postern
  system-node-critical: |
    kube-system
    calico-system
    kube-flannel
    cilium

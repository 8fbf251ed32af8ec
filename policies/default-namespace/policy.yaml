apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: default-namespace
  annotations:
    postern/category: Labels
    postern/severity: low
    postern/controls: "cis-1.12: 5.6.4; nsa-cisa: namespaces; nist-800-53: CM-6"
    postern/kubernetes: "1.30"
    postern/denied: "namespace: default"
    postern/instead: "namespace: shop"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["CREATE"]
      resources: ["pods"]
    - apiGroups: ["apps"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["deployments", "statefulsets", "daemonsets"]
    - apiGroups: ["batch"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["jobs", "cronjobs"]
  matchConditions:
  # An update that leaves the Pod or the template of a workload as it was is not checked.
  - name: pod-is-new-or-changed
    expression: >-
      oldObject == null ||
      object.spec.?template.or(object.spec.?jobTemplate).orValue(object.spec) !=
      oldObject.spec.?template.or(oldObject.spec.?jobTemplate).orValue(oldObject.spec)
  validations:
  - expression: request.namespace != 'default'
    messageExpression: >-
      object.kind + ': its namespace is default, write the one of your team. If it already runs, back up its volumes first: ' +
      'a deploy tool moves objects by deleting them'
    message: workloads must not run in the namespace default
    reason: Forbidden

apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: required-labels
  annotations:
    postern/category: Labels
    postern/severity: low
    postern/controls: "nist-800-53: CM-8"
    postern/standards: SOC 2 CC2.1
    postern/kubernetes: "1.30"
    postern/denied: "labels: {}"
    postern/instead: "labels: {app.kubernetes.io/name: web}"
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    # Workloads that people write. Pods get their labels from templates.
    resourceRules:
    - apiGroups: ["apps"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["deployments", "statefulsets", "daemonsets"]
    - apiGroups: ["batch"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["cronjobs"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system'])"
  variables:
  - name: labels
    expression: object.metadata.?labels.orValue({})
  - name: missing
    # What was there before the policy may still be changed. It must keep the labels that it has.
    expression: >-
      params.data.labels.split('\n').filter(l, l != '' && variables.labels[?l].orValue('') == '' &&
        (oldObject == null || oldObject.metadata.?labels[?l].orValue('') != ''))
  validations:
  - expression: size(variables.missing) == 0
    reason: Forbidden
    messageExpression: >-
      object.kind + ' ' + object.metadata.name + ' lacks the labels ' + variables.missing.join(', ') +
      ', write them into metadata.labels'
    message: required labels are missing

apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: privileged-containers
  annotations:
    postern/category: Pod security
    postern/severity: critical
    postern/controls: "cis-1.12: 5.2.2; nsa-cisa: pod-security; nist-800-53: AC-6, SC-39"
    postern/standards: SOC 2 CC6.1
    postern/kubernetes: "1.30"
    postern/denied: "securityContext: {privileged: true}"
    postern/instead: "securityContext: {privileged: false}"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["pods", "pods/ephemeralcontainers"]
    - apiGroups: ["apps"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["deployments", "statefulsets", "daemonsets"]
    - apiGroups: ["batch"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["jobs", "cronjobs"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system'])"
  # An update that leaves the Pod or the template of a workload as it was is not checked.
  - name: pod-is-new-or-changed
    expression: >-
      oldObject == null ||
      object.spec.?template.or(object.spec.?jobTemplate).orValue(object.spec) !=
      oldObject.spec.?template.or(oldObject.spec.?jobTemplate).orValue(oldObject.spec)
  variables:
  - name: spec
    # Of the Pod itself, or of the template of a workload.
    expression: object.spec.?template.or(object.spec.?jobTemplate.spec.template).orValue(object).spec
  - name: running
    # A running Pod may keep its containers, each with the image that it has.
    expression: >-
      oldObject == null || object.kind != 'Pod' ? [] :
        (oldObject.spec.containers + oldObject.spec.?initContainers.orValue([]) +
          oldObject.spec.?ephemeralContainers.orValue([])).map(c, c.name + ' ' + c.?image.orValue(''))
  - name: containers
    expression: >-
      (variables.spec.containers + variables.spec.?initContainers.orValue([]) +
        variables.spec.?ephemeralContainers.orValue([]))
        .filter(c, !(c.name + ' ' + c.?image.orValue('') in variables.running))
  - name: privileged
    # A host process is the same on Windows.
    expression: >-
      variables.containers.map(c, c.?securityContext.?privileged.orValue(false) ||
        c.?securityContext.?windowsOptions.?hostProcess
        .or(variables.spec.?securityContext.?windowsOptions.?hostProcess).orValue(false), c.name)
  validations:
  - expression: size(variables.privileged) == 0
    messageExpression: >-
      'privileged containers are not allowed: ' + variables.privileged.join(', ') +
      ', remove privileged'
    message: privileged containers are not allowed
    reason: Forbidden

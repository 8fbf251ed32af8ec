apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: resource-limits
  annotations:
    postern/category: Resources
    postern/severity: medium
    postern/controls: "nsa-cisa: resource-policies; nist-800-53: SC-6"
    postern/standards: SOC 2 A1.1
    postern/kubernetes: "1.30"
    postern/denied: "resources: {}"
    postern/instead: "resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {memory: 128Mi}}"
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["CREATE"]
      resources: ["pods"]
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["UPDATE"]
      resources: ["pods/resize"]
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
  - name: containers
    expression: variables.spec.containers + variables.spec.?initContainers.orValue([])
  - name: pod
    # Resources of the Pod as a whole are as good as those of each container.
    expression: variables.spec.?resources.orValue({})
  - name: isCustom
    # A kind that `postern add --kind` has added. The API server does not normalise its template.
    expression: object.apiVersion.contains('.')
  - name: cpuRequests
    # Without a request the limit counts. 0 is the same as nothing. A custom kind can have `0Mi` or null for 0.
    expression: >-
      variables.containers.map(c, [variables.pod.?requests.?cpu.or(c.?resources.?requests.?cpu)
          .or(c.?resources.?limits.?cpu).or(variables.pod.?limits.?cpu).orValue('0')]
          .all(amount, variables.isCustom ? amount == null || quantity(string(amount)) == quantity('0') : amount == '0'),
        'container ' + c.name + ': resources.requests.cpu is not set, write what it needs, such as 100m')
  - name: memoryRequests
    expression: >-
      variables.containers.map(c, [variables.pod.?requests.?memory.or(c.?resources.?requests.?memory)
          .or(c.?resources.?limits.?memory).or(variables.pod.?limits.?memory).orValue('0')]
          .all(amount, variables.isCustom ? amount == null || quantity(string(amount)) == quantity('0') : amount == '0'),
        'container ' + c.name + ': resources.requests.memory is not set, write what it needs, such as 128Mi')
  - name: memoryLimits
    expression: >-
      variables.containers.map(c, [c.?resources.?limits.?memory.orValue('0'), variables.pod.?limits.?memory.orValue('0')]
          .all(amount, variables.isCustom ? amount == null || quantity(string(amount)) == quantity('0') : amount == '0'),
        'container ' + c.name + ': resources.limits.memory is not set, write the most that it may use, such as 128Mi')
  - name: maxCpu
    expression: string(params.?data.?maxCpu.orValue('8'))
  - name: maxMemory
    expression: string(params.?data.?maxMemory.orValue('32Gi'))
  - name: requested
    # By each container, and by the Pod as a whole.
    expression: >-
      (variables.containers + (has(variables.spec.resources) ? [variables.spec] : [])).map(c, {
        'place': dyn(c.?name.optMap(name, 'container ' + name).orValue('Pod')),
        'cpu': dyn(c.?resources.?requests.?cpu.or(c.?resources.?limits.?cpu).orValue('0')),
        'memory': dyn(c.?resources.?requests.?memory.or(c.?resources.?limits.?memory).orValue('0'))})
  - name: tooMuchCpu
    expression: >-
      variables.requested.map(r, r.cpu != null && quantity(string(r.cpu)).isGreaterThan(quantity(variables.maxCpu)),
        r.place + ': resources.requests.cpu is ' + string(r.cpu) + ', write at most ' + variables.maxCpu)
  - name: tooMuchMemory
    expression: >-
      variables.requested.map(r, r.memory != null && quantity(string(r.memory)).isGreaterThan(quantity(variables.maxMemory)),
        r.place + ': resources.requests.memory is ' + string(r.memory) + ', write at most ' + variables.maxMemory)
  - name: violations
    expression: >-
      variables.cpuRequests + variables.memoryRequests + variables.memoryLimits + variables.tooMuchCpu +
      variables.tooMuchMemory
  validations:
  - expression: size(variables.violations) == 0
    messageExpression: variables.violations.join('; ')
    message: containers must request CPU and memory and limit their memory
    reason: Forbidden

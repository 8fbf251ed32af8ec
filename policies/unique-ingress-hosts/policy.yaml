apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: unique-ingress-hosts
  annotations:
    postern/category: Network
    postern/severity: high
    postern/controls: "nsa-cisa: network-separation; nist-800-53: SC-7"
    postern/standards: SOC 2 CC6.6
    postern/kubernetes: "1.36"
    postern/denied: a host that an Ingress of another namespace has
    postern/instead: a free host
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: ["networking.k8s.io"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["ingresses"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system'])"
  # So an outage lets through an Ingress that is only applied again.
  - name: rules-or-aliases-are-new
    expression: >-
      oldObject == null || object.?spec.?rules != oldObject.?spec.?rules ||
      object.?metadata.?annotations[?'nginx.ingress.kubernetes.io/server-alias'] !=
        oldObject.?metadata.?annotations[?'nginx.ingress.kubernetes.io/server-alias']
  variables:
  - name: before
    expression: >-
      oldObject.?spec.?rules.orValue([]).map(r, r.?host.orValue('')) +
      oldObject.?metadata.?annotations['nginx.ingress.kubernetes.io/server-alias'].orValue('').lowerAscii().findAll('[^, ]+')
  - name: added
    # A map, so that the cost of `in` does not grow with the number of hosts.
    expression: >-
      (object.?spec.?rules.orValue([]).map(r, r.?host.orValue('')) +
        object.?metadata.?annotations['nginx.ingress.kubernetes.io/server-alias'].orValue('').lowerAscii().findAll('[^, ]+'))
      .distinct().transformMapEntry(i, host, host != '' && !(host in variables.before), {host: true})
  - name: taken
    expression: >-
      resource.ListBy('networking.k8s.io/v1', 'ingresses', '', 'spec.rules[*].host', variables.added.map(host, host)).items
      .filter(other, other.metadata.namespace != request.namespace)
  validations:
  - expression: size(variables.taken) == 0
    # It does not name the other Ingress, which the user may not be allowed to see.
    messageExpression: >-
      'Ingress ' + object.metadata.name + ': the host ' +
      variables.taken[0].spec.rules.filter(r, r.?host.orValue('') in variables.added)[0].host +
      ' is used in another namespace, write another one'
    message: the host is used in another namespace
    reason: Forbidden

apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: ingress-hosts
  annotations:
    postern/category: Network
    postern/severity: high
    postern/controls: "nsa-cisa: network-separation; nist-800-53: SC-7"
    postern/standards: SOC 2 CC6.6
    postern/kubernetes: "1.30"
    postern/denied: "host: shop.example.com in another namespace"
    postern/instead: the host in the namespace that owns it
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups: ["networking.k8s.io"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      # An update of the status can change annotations too.
      resources: ["ingresses", "ingresses/status"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in ['kube-system'])"
  variables:
  - name: hosts
    expression: >-
      object.?spec.?rules.orValue([]).map(r, r.?host.orValue('')) +
      object.?metadata.?annotations['nginx.ingress.kubernetes.io/server-alias'].orValue('')
      .lowerAscii().findAll('[^, ]+')
  - name: before
    expression: >-
      oldObject.?spec.?rules.orValue([]).map(r, r.?host.orValue('')) +
      oldObject.?metadata.?annotations['nginx.ingress.kubernetes.io/server-alias'].orValue('')
      .lowerAscii().findAll('[^, ]+')
  - name: domains
    expression: params.?data.orValue({})
  - name: violations
    # A domain that nobody lists is free. The entry for a host or for its parent overrides shorter ones. A wildcard takes the
    # domains below it.
    expression: >-
      variables.hosts.filter(host, !(host in variables.before) && (
        variables.domains.exists(domain, (host == domain || host.endsWith('.' + domain)) &&
          !(request.namespace in variables.domains[domain].split('\n'))) &&
        !(request.namespace in variables.domains[?host].or(variables.domains[?host.replace(host.split('.')[0] + '.', '', 1)])
          .orValue('').split('\n')) ||
        host.startsWith('*') && variables.domains.exists(domain, domain.endsWith(host.substring(1)) &&
          !(request.namespace in variables.domains[domain].split('\n')))))
      .map(host, 'Ingress ' + object.metadata.name + ': the host ' + host + ' belongs to another namespace, write ' +
        'another one')
  validations:
  - expression: "size(variables.violations) == 0 // check: hosts"
    messageExpression: variables.violations.join('; ')
    message: the host belongs to another namespace
    reason: Forbidden
  # Some controllers serve a certificate for its hosts even without a rule. Many Ingresses share one with a wildcard, which passes.
  - expression: |-
      // check: certificates
      size(variables.domains) == 0 || object.?spec.?tls.orValue([]).all(t, t.?hosts.orValue([]).all(host,
        request.namespace in variables.domains[?host].orValue(request.namespace).split('\n'))) ||
      object.spec.?tls == oldObject.?spec.?tls
    messageExpression: "'Ingress ' + object.metadata.name + ': a host in tls belongs to another namespace, write another one'"
    message: a host in tls belongs to another namespace
    reason: Forbidden

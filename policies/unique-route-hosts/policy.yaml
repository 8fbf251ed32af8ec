apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: unique-route-hosts
  annotations:
    postern/category: Gateway API
    postern/severity: high
    postern/controls: "nsa-cisa: network-separation; nist-800-53: SC-7"
    postern/standards: SOC 2 CC6.6
    postern/kubernetes: "1.36"
    postern/denied: "a host that a route of another namespace has"
    postern/instead: "a free host"
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups: ["gateway.networking.k8s.io"]
      apiVersions: ["*"]
      operations: ["CREATE", "UPDATE"]
      resources: ["httproutes", "grpcroutes", "tlsroutes"]
  matchConditions:
  - name: namespace-is-not-shared
    expression: "!(request.namespace in params.?data.?shared.orValue('').split('\\n'))"
  - name: hosts-or-parents-are-new
    expression: >-
      oldObject == null || object.?spec.?hostnames != oldObject.?spec.?hostnames ||
      object.?spec.?parentRefs != oldObject.?spec.?parentRefs
  variables:
  - name: shared
    expression: params.?data.?shared.orValue('').split('\n')
  - name: hosts
    expression: object.?spec.?hostnames.orValue([])
  - name: added
    expression: variables.hosts.filter(host, !(host in oldObject.?spec.?hostnames.orValue([])))
  - name: ingresses
    expression: resource.ListByHost('networking.k8s.io/v1', 'ingresses', '', 'spec.rules[*].host', variables.added).items
  - name: plainRoutes
    expression: >-
      resource.ListByHost('gateway.networking.k8s.io/v1', 'httproutes', '', 'spec.hostnames[*]', variables.added).items +
      resource.ListByHost('gateway.networking.k8s.io/v1', 'grpcroutes', '', 'spec.hostnames[*]', variables.added).items
  - name: routes
    # A cluster that serves TLSRoutes only in an alpha version cannot answer for them. So they are read only if the others
    # do not decide.
    expression: >-
      variables.plainRoutes + ((variables.plainRoutes + variables.ingresses).exists(other,
          other.metadata.namespace != request.namespace && !(other.metadata.namespace in variables.shared)) ? [] :
        resource.ListByHost('gateway.networking.k8s.io/v1', 'tlsroutes', '', 'spec.hostnames[*]', variables.added).items)
  - name: theirs
    # The hosts of those objects in other namespaces that have a host in common with this route. In a shared namespace, wildcards and
    # the short-lived routes by which cert-manager proves a host reserve none.
    expression: >-
      variables.routes.map(other, other.metadata.namespace != request.namespace, other.spec.hostnames.filter(host,
        !(other.metadata.namespace in variables.shared && (host.startsWith('*') ||
          other.metadata.?labels[?'acme.cert-manager.io/http01-solver'].hasValue())))).flatten() +
      variables.ingresses.map(other, other.metadata.namespace != request.namespace,
        other.spec.rules.map(r, has(r.host) && !(other.metadata.namespace in variables.shared && (r.host.startsWith('*') ||
          other.metadata.?labels[?'acme.cert-manager.io/http01-solver'].hasValue())),
          r.host)).flatten()
  - name: taken
    expression: >-
      variables.added.filter(own, variables.theirs.exists(host, host == own ||
        (host.startsWith('*') && own.endsWith(host.substring(1))) || (own.startsWith('*') && host.endsWith(own.substring(1)))))
  validations:
  - expression: "size(variables.taken) == 0 // check: unique-hosts"
    # It does not name the other route, which the user may not be allowed to see.
    messageExpression: >-
      object.kind + ' ' + object.metadata.name + ': the host ' + variables.taken.join(', ') +
      ' is used in another namespace, write another one'
    message: the host is used in another namespace
    reason: Forbidden
  # A route without hosts gets all hosts of its listener. That of a mesh has a Service as its parent, and needs none.
  - expression: |-
      // check: named-hosts
      size(variables.hosts) > 0 || object.?spec.?parentRefs.orValue([]).all(parent,
        parent.?kind.orValue('Gateway') == 'Service' || parent[?'namespace'].orValue(request.namespace) == request.namespace)
    messageExpression: >-
      object.kind + ' ' + object.metadata.name + ': without hostnames it takes every host of a shared Gateway, name its hosts'
    message: a route must name its hosts
    reason: Forbidden

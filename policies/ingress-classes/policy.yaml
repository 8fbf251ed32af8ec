apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: ingress-classes
  annotations:
    postern/category: Network
    postern/severity: medium
    postern/controls: "nsa-cisa: network-separation; nist-800-53: SC-7"
    postern/standards: SOC 2 CC6.6
    postern/kubernetes: "1.30"
    postern/denied: "ingressClassName: internal in any namespace"
    postern/instead: "ingressClassName: nginx"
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
  - name: classes
    # Older manifests have the class in an annotation, and controllers differ in which of the two counts.
    expression: >-
      [string(object.?spec.?ingressClassName.orValue('')),
        object.?metadata.?annotations['kubernetes.io/ingress.class'].orValue('')]
  - name: before
    expression: >-
      [string(oldObject.?spec.?ingressClassName.orValue('')),
        oldObject.?metadata.?annotations['kubernetes.io/ingress.class'].orValue('')]
  - name: violations
    # A class that is not listed is free.
    expression: >-
      variables.classes.map(class, !(class in variables.before) &&
        !(request.namespace in params.?data[?class].orValue(request.namespace).split('\n')),
        'Ingress ' + object.metadata.name + ': the class ' + class + ' is not for the namespace ' +
        request.namespace + ', write another ingressClassName')
  validations:
  - expression: "size(variables.violations) == 0 // check: class"
    messageExpression: variables.violations.join('; ')
    message: this class of Ingress is not for this namespace
    reason: Forbidden
  # Kubernetes gives the default class only to a new Ingress. One that loses its class is left to the controller that serves
  # those without one, and that can be a class which is not for this namespace.
  - expression: |-
      // check: removed-class
      variables.classes.exists(class, class != '') || variables.before.all(class, class == '') ||
      params.?data.orValue({}).all(class, request.namespace in params.data[class].split('\n'))
    messageExpression: >-
      'Ingress ' + object.metadata.name + ': without its class it is served by the default one, write its ingressClassName again'
    message: an Ingress must keep a class
    reason: Forbidden

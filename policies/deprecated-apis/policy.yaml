apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: deprecated-apis
  annotations:
    postern/category: Reliability
    postern/severity: low
    postern/controls: "nist-800-53: SA-22"
    postern/standards: SOC 2 CC8.1
    postern/kubernetes: "1.30"
    postern/denied: "apiVersion: storage.k8s.io/v1beta1"
    postern/instead: "apiVersion: storage.k8s.io/v1"
spec:
  failurePolicy: Fail
  matchConstraints:
    # With Equivalent, a request in the new version would match too.
    matchPolicy: Exact
    resourceRules:
    - apiGroups: ["autoscaling"]
      apiVersions: ["v2beta2"]
      operations: ["CREATE", "UPDATE"]
      resources: ["*"]
    - apiGroups: ["flowcontrol.apiserver.k8s.io"]
      apiVersions: ["v1beta1", "v1beta2", "v1beta3"]
      operations: ["CREATE", "UPDATE"]
      resources: ["*"]
    - apiGroups: ["networking.k8s.io"]
      apiVersions: ["v1beta1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["*"]
    - apiGroups: ["resource.k8s.io"]
      apiVersions: ["v1beta1", "v1beta2"]
      operations: ["CREATE", "UPDATE"]
      resources: ["*"]
    - apiGroups: ["storage.k8s.io"]
      apiVersions: ["v1beta1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["*"]
    - apiGroups: ["gateway.networking.k8s.io"]
      apiVersions: ["v1beta1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["gatewayclasses", "gateways", "httproutes"]
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["CREATE"]
      resources: ["endpoints"]
  matchConditions:
  - name: not-by-kubernetes
    expression: >-
      !(request.userInfo.username in ['system:apiserver', 'system:kube-controller-manager', 'system:kube-scheduler']) &&
      !request.userInfo.username.startsWith('system:serviceaccount:kube-system:') &&
      !request.userInfo.username.startsWith('system:node:')
  - name: is-new-or-changed
    expression: oldObject == null || dyn(object).?spec != dyn(oldObject).?spec
  validations:
  - expression: "request.kind.kind == 'Endpoints' // check: old-version"
    messageExpression: >-
      request.kind.kind + ' ' + object.metadata.name + ': ' + request.kind.group + '/' + request.kind.version +
      ' has a stable successor, write ' + request.kind.group + (request.kind.group == 'autoscaling' ? '/v2' : '/v1') +
      '. Terraform would replace an existing object for that, so remove it from the state and import it again'
    message: the API version has a stable successor
    reason: Forbidden
  - expression: "request.kind.kind != 'Endpoints' // check: endpoints"
    messageExpression: >-
      'Endpoints ' + object.metadata.name + ': this kind is deprecated since Kubernetes 1.33, write an EndpointSlice'
    message: Endpoints are deprecated
    reason: Forbidden

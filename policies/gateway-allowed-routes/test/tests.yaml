policies: [..]
tests:
- name: the default is the same namespace
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: Gateway
    metadata: {name: edge, namespace: gateways}
    spec:
      gatewayClassName: example
      listeners:
      - {name: http, port: 80, protocol: HTTP}
  expect: {allowed: true, violations: []}

- name: all namespaces
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: Gateway
    metadata: {name: edge, namespace: gateways}
    spec:
      gatewayClassName: example
      listeners:
      - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
  expect: {violations: ["listener http: allowedRoutes takes all namespaces"]}

- name: namespaces with a label
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: Gateway
    metadata: {name: edge, namespace: gateways}
    spec:
      gatewayClassName: example
      allowedListeners: {namespaces: {from: Selector, selector: {matchLabels: {edge: allowed}}}}
      listeners:
      - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: Selector, selector: {matchLabels: {edge: allowed}}}}}
  expect: {allowed: true, violations: []}

- name: namespaces with an expression
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: Gateway
    metadata: {name: edge, namespace: gateways}
    spec:
      gatewayClassName: example
      allowedListeners: {namespaces: {from: Selector, selector: {matchExpressions: [{key: edge, operator: Exists}]}}}
      listeners:
      - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: Selector, selector: {matchExpressions: [{key: edge, operator: Exists}]}}}}
  expect: {allowed: true, violations: []}

- name: an empty selector
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: Gateway
    metadata: {name: edge, namespace: gateways}
    spec:
      gatewayClassName: example
      allowedListeners: {namespaces: {from: Selector, selector: {}}}
      listeners:
      - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: Selector, selector: {}}}}
  expect: {violations: ["allowedRoutes takes all", "allowedListeners takes all"]}

- name: a ListenerSet
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: ListenerSet
    metadata: {name: edge, namespace: gateways}
    spec:
      parentRef: {name: edge}
      listeners:
      - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
  expect: {violations: ["allowedRoutes takes all"]}

- name: an older Gateway gets another listener
  oldObject:
    apiVersion: gateway.networking.k8s.io/v1
    kind: Gateway
    metadata: {name: edge, namespace: gateways}
    spec:
      gatewayClassName: example
      allowedListeners: {namespaces: {from: All}}
      listeners:
      - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: Gateway
    metadata: {name: edge, namespace: gateways}
    spec:
      gatewayClassName: example
      allowedListeners: {namespaces: {from: All}}
      listeners:
      - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
      - {name: https, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: edge}]}}
  expect: {allowed: true, violations: []}

- name: a Gateway is opened
  oldObject:
    apiVersion: gateway.networking.k8s.io/v1
    kind: Gateway
    metadata: {name: edge, namespace: gateways}
    spec:
      gatewayClassName: example
      listeners:
      - {name: http, port: 80, protocol: HTTP}
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: Gateway
    metadata: {name: edge, namespace: gateways}
    spec:
      gatewayClassName: example
      allowedListeners: {namespaces: {from: All}}
      listeners:
      - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
  expect: {violations: ["allowedRoutes takes all", "allowedListeners takes all"]}

- name: an exempt namespace
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: Gateway
    metadata: {name: edge, namespace: kube-system}
    spec:
      gatewayClassName: example
      listeners:
      - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
  expect: {allowed: true, violations: []}

- name: selectors that every namespace fits
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: Gateway
    metadata: {name: edge, namespace: gateways}
    spec:
      gatewayClassName: example
      allowedListeners:
        namespaces: &all
          from: Selector
          selector:
            matchExpressions: [{key: kubernetes.io/metadata.name, operator: Exists}]
      listeners:
      - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: *all}}
  expect: {violations: ["listener http: allowedRoutes takes all namespaces", "allowedListeners takes all namespaces"]}

- name: selectors that demand a label
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: Gateway
    metadata: {name: edge, namespace: gateways}
    spec:
      gatewayClassName: example
      allowedListeners:
        namespaces: &some {from: Selector, selector: {matchExpressions: [{key: edge, operator: Exists}]}}
      listeners:
      - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: *some}}
  expect: {allowed: true, violations: []}

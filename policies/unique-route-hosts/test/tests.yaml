policies: [../policy.yaml, ../binding.yaml]
params:
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: unique-route-hosts, namespace: kube-system}
  data: {shared: gateways}
- apiVersion: gateway.networking.k8s.io/v1
  kind: HTTPRoute
  metadata: {name: web, namespace: shop}
  spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["shop.example.com", "*.preview.example.com"]}
- apiVersion: gateway.networking.k8s.io/v1
  kind: GRPCRoute
  metadata: {name: web, namespace: shop}
  spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["rpc.example.com"]}
- apiVersion: gateway.networking.k8s.io/v1
  kind: TLSRoute
  metadata: {name: web, namespace: shop}
  spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["db.example.com"]}
- apiVersion: gateway.networking.k8s.io/v1
  kind: HTTPRoute
  metadata: {name: redirect, namespace: gateways}
  spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["*.example.com", "status.example.com"]}
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata: {name: old, namespace: shop}
  spec: {rules: [{}, {host: old.example.com}, {host: "*.old.example.net"}]}
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata: {name: fallback, namespace: gateways}
  spec: {rules: [{host: "*.example.com"}, {host: help.example.org}]}
- apiVersion: gateway.networking.k8s.io/v1
  kind: HTTPRoute
  metadata: {name: solver, namespace: gateways, labels: {acme.cert-manager.io/http01-solver: "true"}}
  spec: {parentRefs: [{name: edge}], hostnames: ["new.example.com"]}
- apiVersion: gateway.networking.k8s.io/v1
  kind: HTTPRoute
  metadata: {name: solver, namespace: shop, labels: {acme.cert-manager.io/http01-solver: "true"}}
  spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["cart.example.com"]}
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata: {name: solver, namespace: gateways, labels: {acme.cert-manager.io/http01-solver: "true"}}
  spec: {rules: [{host: new.example.com}]}
tests:
- name: the host of a solver of cert-manager, which reserves it only outside of shared namespaces
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, namespace: blog}
    spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["new.example.com", "cart.example.com"]}
  expect: {violations: ["HTTPRoute web: the host cart.example.com is used in another namespace"]}

- name: a free host
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, namespace: blog}
    spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["blog.example.com"]}
  expect: {allowed: true, violations: []}

- name: the host of another namespace
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, namespace: blog}
    spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["blog.example.com", "shop.example.com"]}
  expect: {violations: ["HTTPRoute web: the host shop.example.com is used in another namespace"]}

- name: a second route in the namespace of the host
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: api, namespace: shop}
    spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["shop.example.com", "old.example.com"]}
  expect: {allowed: true, violations: []}

- name: another kind of route, in an older version
  object:
    apiVersion: gateway.networking.k8s.io/v1alpha2
    kind: TLSRoute
    metadata: {name: web, namespace: blog}
    spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["shop.example.com"]}
  expect: {violations: ["TLSRoute web: the host shop.example.com"]}

- name: the hosts of a GRPCRoute and an Ingress
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, namespace: blog}
    spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["rpc.example.com", "old.example.com"]}
  expect: {violations: ["rpc.example.com, old.example.com is used"]}

- name: the host of a TLSRoute
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, namespace: blog}
    spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["db.example.com"]}
  expect: {violations: ["db.example.com is used"]}

- name: a host below the wildcard of another namespace
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, namespace: blog}
    spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["a.b.preview.example.com"]}
  expect: {violations: ["a.b.preview.example.com is used"]}

- name: a host below the wildcard of an Ingress
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, namespace: blog}
    spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["a.old.example.net"]}
  expect: {violations: ["a.old.example.net is used"]}

- name: a wildcard above the host of another namespace
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, namespace: blog}
    spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["*.example.com"]}
  expect: {violations: ["*.example.com is used"]}

- name: a wildcard does not include its own domain
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, namespace: blog}
    spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["preview.example.com", "*.shop.example.com"]}
  expect: {allowed: true, violations: []}

- name: the exact host of a shared namespace
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, namespace: blog}
    spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["status.example.com"]}
  expect: {violations: ["status.example.com is used"]}

- name: a free host beside a taken one that the route had
  oldObject:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, namespace: blog}
    spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["shop.example.com"]}
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, namespace: blog}
    spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["shop.example.com", "*.blog.example.com"]}
  expect: {allowed: true, violations: []}

- name: an older route gets a label
  oldObject:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, namespace: blog}
    spec: {parentRefs: [{name: edge, namespace: gateways}]}
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, labels: {a: b}, namespace: blog}
    spec: {parentRefs: [{name: edge, namespace: gateways}]}
  expect: {allowed: true, violations: []}

- name: an older route moves to a shared Gateway
  oldObject:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, namespace: blog}
    spec: {parentRefs: [{name: own}]}
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, namespace: blog}
    spec: {parentRefs: [{name: edge, namespace: gateways}]}
  expect: {violations: ["name its hosts"]}

- name: no hosts, on a shared Gateway
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, namespace: blog}
    spec: {parentRefs: [{name: edge, namespace: gateways}]}
  expect: {violations: ["name its hosts"]}

- name: no hosts, on a Gateway of its own or in a mesh
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, namespace: blog}
    spec: {parentRefs: [{name: own}, {group: "", kind: Service, name: web, namespace: shop}]}
  expect: {allowed: true, violations: []}

- name: a shared namespace
  object:
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: web, namespace: gateways}
    spec: {parentRefs: [{name: edge, namespace: gateways}], hostnames: ["shop.example.com"]}
  expect: {allowed: true, violations: []}

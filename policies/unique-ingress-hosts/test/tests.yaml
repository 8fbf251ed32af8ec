policies: [..]
params:
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata: {name: web, namespace: shop}
  spec: {rules: [{}, {host: shop.example.com}]}
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata: {name: fallback, namespace: shop}
  spec: {defaultBackend: {service: {name: web, port: {number: 80}}}}
tests:
- name: a free host
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: blog}
    spec: {rules: [{host: blog.example.com}]}
  expect: {allowed: true, violations: []}

- name: the host of another namespace
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: blog}
    spec: {rules: [{host: blog.example.com}, {host: shop.example.com}]}
  expect: {violations: ["the host shop.example.com is used in another namespace"]}

- name: a second Ingress in the namespace of the host
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: api, namespace: shop}
    spec: {rules: [{host: shop.example.com}]}
  expect: {allowed: true, violations: []}

- name: a rule without a host
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: blog}
    spec: {rules: [{}]}
  expect: {allowed: true, violations: []}

- name: no rules
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: blog}
    spec: {defaultBackend: {service: {name: web, port: {number: 80}}}}
  expect: {allowed: true, violations: []}

- name: an update that keeps a shared host
  oldObject:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: blog}
    spec: {rules: [{host: shop.example.com}]}
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: blog}
    spec: {rules: [{host: shop.example.com}, {host: blog.example.com}]}
  expect: {allowed: true, violations: []}

- name: an update that takes a host
  oldObject:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: blog}
    spec: {rules: [{}]}
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: blog}
    spec: {rules: [{host: shop.example.com}]}
  expect: {violations: ["the host shop.example.com is used in another namespace"]}

- name: an exempt namespace
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: kube-system}
    spec: {rules: [{host: shop.example.com}]}
  expect: {allowed: true, violations: []}

- name: the host of another namespace as an alias of nginx
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: blog, annotations: {nginx.ingress.kubernetes.io/server-alias: "www.example.com, Shop.example.com"}}
    spec: {rules: [{host: blog.example.com}]}
  expect: {violations: ["the host shop.example.com is used in another namespace"]}

- name: an update that changes no rule and no alias
  oldObject:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: blog}
    spec: {rules: [{host: shop.example.com}]}
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: blog, labels: {team: blog}}
    spec: {rules: [{host: shop.example.com}]}
  expect: {allowed: true, violations: []}

- name: an update that takes a host as an alias alone
  oldObject:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: blog}
    spec: {rules: [{host: blog.example.com}]}
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: blog, annotations: {nginx.ingress.kubernetes.io/server-alias: shop.example.com}}
    spec: {rules: [{host: blog.example.com}]}
  expect: {violations: ["the host shop.example.com is used in another namespace"]}

policies: [../policy.yaml, ../binding.yaml]
params:
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: ingress-hosts, namespace: kube-system}
  data: {shop.example.com: "shop\nshop-test"}
tests:
- name: a host that nobody owns
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: blog}
    spec: {rules: [{host: blog.example.com}, {}]}
  expect: {allowed: true, violations: []}

- name: its own hosts
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: shop}
    spec: {rules: [{host: shop.example.com}, {host: api.shop.example.com}]}
  expect: {allowed: true, violations: []}

- name: hosts of another namespace
  object: &thief
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: blog}
    spec: {rules: [{host: shop.example.com}, {host: api.shop.example.com}]}
  expect:
    violations:
    - "Ingress web: the host shop.example.com belongs to another namespace, write another one; Ingress web: the host api.shop"

- name: a new label is not checked
  oldObject: *thief
  object: *thief
  expect: {allowed: true, violations: []}

- name: as long as nobody lists hosts, all are free
  params: [{apiVersion: v1, kind: ConfigMap, metadata: {name: ingress-hosts, namespace: kube-system}}]
  object: *thief
  expect: {allowed: true, violations: []}

- name: a namespace that is exempt
  namespace: kube-system
  object: *thief
  expect: {allowed: true, violations: []}

- name: a wildcard above the domain of another namespace
  params:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: ingress-hosts, namespace: kube-system}, data: {shop.example.com: shop}}
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web}
    spec:
      rules: [{host: "*.example.org"}, {host: "*.example.com"}]
  expect: {violations: ['/^Ingress web: the host [*].example.com /']}

- name: an alias of nginx
  params:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: ingress-hosts, namespace: kube-system}, data: {shop.example.com: shop}}
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, annotations: {nginx.ingress.kubernetes.io/server-alias: Shop.example.com}}
    spec:
      rules: [{host: example.org}]
  expect: {violations: ['shop.example.com belongs']}

- name: a wildcard above its own domain
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: shop}
    spec: {rules: [{host: "*.example.com"}]}
  expect: {allowed: true, violations: []}

- name: a certificate for the host of another namespace
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: blog}
    spec: {rules: [{host: blog.example.com}], tls: [{hosts: [shop.example.com], secretName: mine}]}
  expect: {violations: ["a host in tls belongs to another namespace"]}

- name: an older Ingress keeps such a certificate
  oldObject: &certified
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: blog}
    spec: {tls: [{hosts: [shop.example.com], secretName: mine}]}
  object: *certified
  expect: {allowed: true, violations: []}

- name: its own domain below that of another namespace
  params: &nested
  - apiVersion: v1
    kind: ConfigMap
    metadata: {name: ingress-hosts, namespace: kube-system}
    data: {example.com: platform, shop.example.com: shop}
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: shop}
    spec: {rules: [{host: shop.example.com}, {host: api.shop.example.com}, {host: www.example.com}]}
  expect: {violations: ["/^Ingress web: the host www.example.com belongs[^;]*$/"]}

- name: the owner of the shorter domain
  params: *nested
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: platform}
    spec: {rules: [{host: www.example.com}, {host: shop.example.com}]}
  expect: {violations: ["/^Ingress web: the host shop.example.com belongs[^;]*$/"]}

- name: a shared certificate with a wildcard
  params: *nested
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: shop}
    spec: {rules: [{host: shop.example.com}], tls: [{hosts: [shop.example.com, "*.example.com"], secretName: shared}]}
  expect: {allowed: true, violations: []}

- name: an alias that is a regular expression names no domain
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: blog, annotations: {nginx.ingress.kubernetes.io/server-alias: '~^shop\..*$'}}
    spec: {rules: [{host: blog.example.com}]}
  expect: {allowed: true, violations: []}

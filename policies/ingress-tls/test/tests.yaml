policies: [..]
tests:
- name: all hosts are encrypted, one by a wildcard
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web}
    spec:
      tls: [{hosts: [example.com, "*.example.com"], secretName: tls}]
      rules: [{host: example.com}, {host: shop.example.com}]
  expect: {allowed: true, violations: []}

- name: a certificate for all hosts
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web}
    spec: {tls: [{secretName: tls}], rules: [{host: a.b}]}
  expect: {allowed: true, violations: []}

- name: a host in plain text
  object: &plain
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web}
    spec: {tls: [{hosts: [example.com]}], rules: [{host: example.com}, {host: shop.example.com}]}
  expect: {violations: ["/^Ingress web: the host shop.example.com is not encrypted, write it into tls.hosts$/"]}

- name: the challenge of cert-manager
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: cm-acme-http-solver-x, labels: {acme.cert-manager.io/http01-solver: "true"}}
    spec: {rules: [{host: example.com}]}
  expect: {allowed: true, violations: []}

- name: a new label is not checked
  oldObject: *plain
  object: *plain
  expect: {allowed: true, violations: []}

- name: a namespace that is exempt
  namespace: kube-system
  object: *plain
  expect: {allowed: true, violations: []}

- name: the path of a challenge
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, labels: {acme.cert-manager.io/http01-solver: "true"}}
    spec:
      rules:
      - host: example.org
        http: {paths: [{path: /.well-known/acme-challenge/a, pathType: Exact, backend: {service: {name: web, port: {number: 80}}}}]}
  expect: {allowed: true, violations: []}

- name: the label of a challenge on another path
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, labels: {acme.cert-manager.io/http01-solver: "true"}}
    spec:
      rules:
      - host: example.org
        http: {paths: [{path: /, pathType: Exact, backend: {service: {name: web, port: {number: 80}}}}]}
  expect: {violations: ['example.org is not encrypted']}

- name: a default backend, whatever its labels
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, labels: {acme.cert-manager.io/http01-solver: "true"}}
    spec:
      defaultBackend: {service: {name: web, port: {number: 80}}}
  expect: {violations: ['defaultBackend is not encrypted']}

- name: an encrypted default backend
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web}
    spec:
      defaultBackend: {service: {name: web, port: {number: 80}}}
      tls: [{secretName: web}]
  expect: {allowed: true, violations: []}

- name: an older Ingress gets another path
  oldObject:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web}
    spec:
      rules:
      - host: example.org
        http: {paths: [{path: /, pathType: Exact, backend: {service: {name: web, port: {number: 80}}}}]}
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web}
    spec:
      rules:
      - host: example.org
        http: {paths: [{path: /new, pathType: Exact, backend: {service: {name: web, port: {number: 80}}}}]}
  expect: {allowed: true, violations: []}

- name: an update keeps a defaultBackend that was not encrypted
  oldObject: {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: shop}, spec: {defaultBackend: {service: {name: web, port: {number: 80}}}}}
  object: {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: shop}, spec: {defaultBackend: {service: {name: web, port: {number: 80}}}}}
  expect: {allowed: true, violations: []}

- name: an update removes the entry for all hosts
  oldObject: {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: shop}, spec: {defaultBackend: {service: {name: web, port: {number: 80}}}, rules: [{host: a.example.com}], tls: [{secretName: all}]}}
  object: {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: shop}, spec: {rules: [{host: a.example.com}]}}
  expect: {violations: ["Ingress web: the host a.example.com is not encrypted, write it into tls.hosts"]}

- name: an update removes a wildcard
  oldObject: {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: shop}, spec: {rules: [{host: a.example.com}], tls: [{hosts: ["*.example.com"]}]}}
  object: {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: shop}, spec: {rules: [{host: a.example.com}]}}
  expect: {violations: ["Ingress web: the host a.example.com is not encrypted, write it into tls.hosts"]}

- name: the redirect is turned off
  object: &unredirected
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, annotations: {nginx.ingress.kubernetes.io/ssl-redirect: "false"}}
    spec: {tls: [{secretName: tls}], rules: [{host: example.com}]}
  expect: {violations: ["Ingress web: with ssl-redirect false, nginx can also serve it over plain HTTP"]}

- name: an older Ingress keeps that annotation
  oldObject: *unredirected
  object: *unredirected
  expect: {allowed: true, violations: []}

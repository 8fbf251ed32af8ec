policies: [..]
tests:
- name: an ordinary annotation
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, annotations: {nginx.ingress.kubernetes.io/ssl-redirect: "true"}}
  expect: {allowed: true, violations: []}

- name: no annotations
  object: {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web}}
  expect: {allowed: true, violations: []}

- name: a snippet
  object: &snippet
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, annotations: {nginx.ingress.kubernetes.io/server-snippet: "return 200;"}}
    spec: {rules: [{host: example.com}]}
  expect:
    violations: ["Ingress web: the annotation nginx.ingress.kubernetes.io/server-snippet writes code into nginx, remove it"]

- name: a snippet that was there before
  oldObject: *snippet
  object: *snippet
  expect: {allowed: true, violations: []}

- name: a snippet that changes
  oldObject: *snippet
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, annotations: {nginx.ingress.kubernetes.io/server-snippet: "return 500;"}}
  expect: {violations: ["writes code into nginx"]}

- name: a namespace that is exempt
  namespace: kube-system
  object: *snippet
  expect: {allowed: true, violations: []}

- name: a snippet for the controller of F5
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, annotations: {nginx.org/server-snippets: "return 200;"}}
    spec:
      rules: [{host: example.org}]
  expect: {violations: ['nginx.org/server-snippets']}

- name: code in the value of another annotation
  object: &injection
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, annotations: {nginx.ingress.kubernetes.io/auth-url: "https://login.example.com/;\nreturn 200"}}
  expect: {violations: ["the annotation nginx.ingress.kubernetes.io/auth-url can write code into nginx"]}

- name: such a value that was there before
  oldObject: *injection
  object: *injection
  expect: {allowed: true, violations: []}

- name: lists and variables
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata:
      name: web
      annotations:
        nginx.ingress.kubernetes.io/whitelist-source-range: "10.0.0.0/8,\n192.168.0.0/16\n"
        nginx.ingress.kubernetes.io/auth-signin: "https://${host}/start?rd=${escaped_request_uri}"
        example.com/note: "one; two"
  expect: {allowed: true, violations: []}

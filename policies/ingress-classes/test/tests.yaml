policies: [../policy.yaml, ../binding.yaml]
params:
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: ingress-classes, namespace: kube-system}
  data: {public: "shop\nblog"}
tests:
- name: a namespace that may use the class
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: shop}
    spec: {ingressClassName: public}
  expect: {allowed: true, violations: []}

- name: a class that is open to all
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: wiki}
    spec: {ingressClassName: internal}
  expect: {allowed: true, violations: []}

- name: no class
  object: {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: wiki}, spec: {rules: [{host: wiki.example.com}]}}
  expect: {allowed: true, violations: []}

- name: a class for others
  object: &public
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: wiki}
    spec: {ingressClassName: public, rules: [{host: wiki.example.com}]}
  expect: {violations: ["Ingress web: the class public is not for the namespace wiki, write another ingressClassName"]}

- name: the class in an annotation
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: wiki, annotations: {kubernetes.io/ingress.class: public}}
    spec: {rules: [{host: wiki.example.com}]}
  expect: {violations: ["the class public is not for the namespace wiki"]}

- name: a change that keeps the class is not checked
  oldObject: *public
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, namespace: wiki}
    spec: {ingressClassName: public, rules: [{}]}
  expect: {allowed: true, violations: []}

- name: a namespace that is exempt
  namespace: kube-system
  object: *public
  expect: {allowed: true, violations: []}

- name: the annotation counts beside the field
  params:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: ingress-classes, namespace: kube-system}, data: {public: shop}}
  subResource: status
  oldObject:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web}
    spec:
      ingressClassName: free
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, annotations: {kubernetes.io/ingress.class: public}}
    spec:
      ingressClassName: free
  expect: {violations: ['the class public']}

- name: an older Ingress gets an annotation
  params:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: ingress-classes, namespace: kube-system}, data: {public: shop}}
  oldObject:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web}
    spec:
      ingressClassName: public
  object:
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web, annotations: {a: b}}
    spec:
      ingressClassName: public
  expect: {allowed: true, violations: []}

- name: an update drops the class
  oldObject: {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: wiki}, spec: {ingressClassName: internal}}
  object: {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: wiki}, spec: {rules: [{host: wiki.example.com}]}}
  expect: {violations: ["Ingress web: without its class it is served by the default one"]}

- name: the same where all classes are open
  oldObject: {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: shop}, spec: {ingressClassName: internal}}
  object: {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: shop}, spec: {rules: [{host: wiki.example.com}]}}
  expect: {allowed: true, violations: []}

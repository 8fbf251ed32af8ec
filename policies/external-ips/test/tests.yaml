policies: [../policy.yaml, ../binding.yaml]
params:
- {apiVersion: v1, kind: ConfigMap, metadata: {name: external-ips, namespace: kube-system}, data: {addresses: 192.0.2.200}}
tests:
- name: an ordinary Service
  object: {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {ports: [{port: 80}]}}
  expect: {allowed: true, violations: []}

- name: an address of somebody else
  object: &claims
    apiVersion: v1
    kind: Service
    metadata: {name: web}
    spec: {externalIPs: [203.0.113.7], ports: [{port: 80}]}
  expect: {violations: ["Service web: externalIPs has 203.0.113.7, remove it and use an Ingress"]}

- name: a new port of a Service that had the address
  oldObject: *claims
  object:
    apiVersion: v1
    kind: Service
    metadata: {name: web}
    spec: {externalIPs: [203.0.113.7], ports: [{port: 81}]}
  expect: {allowed: true, violations: []}

- name: one more address
  oldObject: *claims
  object:
    apiVersion: v1
    kind: Service
    metadata: {name: web}
    spec: {externalIPs: [203.0.113.7, 203.0.113.8], ports: [{port: 80}]}
  expect: {violations: ["/^Service web: externalIPs has 203.0.113.8, [^;]*$/"]}

- name: a namespace that is exempt
  namespace: kube-system
  object: *claims
  expect: {allowed: true, violations: []}

- name: a listed address
  object:
    apiVersion: v1
    kind: Service
    metadata: {name: web}
    spec: {ports: [{port: 80}], externalIPs: [192.0.2.200]}
  expect: {allowed: true, violations: []}

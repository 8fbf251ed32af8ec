policies: [../policy.yaml, ../binding.yaml]
params:
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: certificate-issuers, namespace: kube-system}
  data: {public: "edge\nshop-test\n"}
tests:
- name: a namespace of the issuer
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: edge}
    spec:
      secretName: web-tls
      issuerRef: {kind: ClusterIssuer, name: public}
  expect: {allowed: true, violations: []}

- name: another namespace
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {kind: ClusterIssuer, name: public}
  expect: {violations: ["the issuer public is not for the namespace shop"]}

- name: an issuer that is not listed
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {kind: ClusterIssuer, name: internal}
  expect: {allowed: true, violations: []}

- name: an Issuer of the same name
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {group: cert-manager.io, kind: Issuer, name: public}
  expect: {allowed: true, violations: []}

- name: no kind means Issuer
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {name: public}
  expect: {allowed: true, violations: []}

- name: so does an empty kind
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {group: "", kind: "", name: public}
  expect: {allowed: true, violations: []}

- name: so does null
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {group: null, kind: null, name: public}
  expect: {allowed: true, violations: []}

- name: an external issuer
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {group: awspca.cert-manager.io, kind: AWSPCAClusterIssuer, name: public}
  expect: {violations: ["the issuer public is not for the namespace shop"]}

- name: an external issuer without a kind
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {group: awspca.cert-manager.io, name: public}
  expect: {violations: ["the issuer public is not for the namespace shop"]}

- name: a request
  object:
    apiVersion: cert-manager.io/v1
    kind: CertificateRequest
    metadata: {name: web, namespace: shop}
    spec:
      request: Y3Ny
      issuerRef: {kind: ClusterIssuer, name: public}
  expect: {violations: ["the issuer public is not for the namespace shop"]}

- name: a request in a namespace of the issuer
  object:
    apiVersion: cert-manager.io/v1
    kind: CertificateRequest
    metadata: {name: web, namespace: edge}
    spec:
      request: Y3Ny
      issuerRef: {kind: ClusterIssuer, name: public}
  expect: {allowed: true, violations: []}

- name: an order
  object:
    apiVersion: acme.cert-manager.io/v1
    kind: Order
    metadata: {name: web, namespace: shop}
    spec:
      request: Y3Ny
      issuerRef: {kind: ClusterIssuer, name: public}
  expect: {violations: ["the issuer public is not for the namespace shop"]}

- name: a challenge
  object:
    apiVersion: acme.cert-manager.io/v1
    kind: Challenge
    metadata: {name: web, namespace: shop}
    spec:
      type: DNS-01
      dnsName: pay.example.com
      url: https://acme.example.com/1
      authorizationURL: https://acme.example.com/2
      token: a
      key: b
      solver: {}
      issuerRef: {kind: ClusterIssuer, name: public}
  expect: {violations: ["the issuer public is not for the namespace shop"]}

- name: cert-manager's request for a renewal
  user: system:serviceaccount:cert-manager:cert-manager
  object:
    apiVersion: cert-manager.io/v1
    kind: CertificateRequest
    metadata: {name: web, namespace: shop}
    spec:
      request: Y3Ny
      issuerRef: {kind: ClusterIssuer, name: public}
  expect: {allowed: true, violations: []}

- name: cert-manager's order
  user: system:serviceaccount:cert-manager:cert-manager
  object:
    apiVersion: acme.cert-manager.io/v1
    kind: Order
    metadata: {name: web, namespace: shop}
    spec:
      request: Y3Ny
      issuerRef: {kind: ClusterIssuer, name: public}
  expect: {allowed: true, violations: []}

- name: cert-manager's Certificate for an Ingress
  user: system:serviceaccount:cert-manager:cert-manager
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {kind: ClusterIssuer, name: public}
  expect: {violations: ["the issuer public is not for the namespace shop"]}

- name: csi-driver's request for a Pod
  user: system:serviceaccount:cert-manager:cert-manager-csi-driver
  object:
    apiVersion: cert-manager.io/v1
    kind: CertificateRequest
    metadata: {name: web, namespace: shop}
    spec:
      request: Y3Ny
      issuerRef: {kind: ClusterIssuer, name: public}
  expect: {violations: ["the issuer public is not for the namespace shop"]}

- name: an update of the name
  oldObject:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {kind: ClusterIssuer, name: internal}
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {kind: ClusterIssuer, name: public}
  expect: {violations: ["the issuer public is not for the namespace shop"]}

- name: an update of the kind
  oldObject:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {name: public}
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {kind: ClusterIssuer, name: public}
  expect: {violations: ["the issuer public is not for the namespace shop"]}

- name: an update of the group
  oldObject:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {name: public}
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {group: awspca.cert-manager.io, name: public}
  expect: {violations: ["the issuer public is not for the namespace shop"]}

- name: an older Certificate loses its finalizer
  oldObject:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop, finalizers: [example.com/held]}
    spec:
      secretName: web-tls
      issuerRef: {group: "", kind: ClusterIssuer, name: public}
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {kind: ClusterIssuer, name: public}
  expect: {allowed: true, violations: []}

- name: an older Certificate spells out the default group
  oldObject:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {kind: ClusterIssuer, name: public}
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {group: cert-manager.io, kind: ClusterIssuer, name: public}
  expect: {allowed: true, violations: []}

- name: an older Certificate drops the default kind
  oldObject:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {group: awspca.cert-manager.io, kind: Issuer, name: public}
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {group: awspca.cert-manager.io, name: public}
  expect: {allowed: true, violations: []}

- name: an older Certificate turns to an issuer of another group
  oldObject:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {kind: ClusterIssuer, name: public}
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {group: awspca.cert-manager.io, kind: ClusterIssuer, name: public}
  expect: {violations: ["the issuer public is not for the namespace shop"]}

- name: as long as nobody lists issuers, all are free
  params: [{apiVersion: v1, kind: ConfigMap, metadata: {name: certificate-issuers, namespace: kube-system}}]
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: shop}
    spec:
      secretName: web-tls
      issuerRef: {kind: ClusterIssuer, name: public}
  expect: {allowed: true, violations: []}

- name: a namespace that is exempt
  object:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: web, namespace: kube-system}
    spec:
      secretName: web-tls
      issuerRef: {kind: ClusterIssuer, name: public}
  expect: {allowed: true, violations: []}

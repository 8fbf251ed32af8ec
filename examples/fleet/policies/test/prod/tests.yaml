# Only these files, so that the tests hold whatever other policies the project gets.
policies: [../../max-replicas, ../../exceptions/load-test.yaml]
cluster: env=prod
tests:
- name: twenty replicas pass
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, namespace: shop}
    spec: {replicas: 20}
  expect: {allowed: true}
- name: the exception does not hold here
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: load-test, namespace: perf}
    spec: {replicas: 21}
  expect: {allowed: false}

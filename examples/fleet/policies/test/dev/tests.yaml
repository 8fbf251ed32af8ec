# Only these files, so that the tests hold whatever other policies the project gets.
policies: [../../max-replicas, ../../exceptions/load-test.yaml]
cluster: env=dev
tests:
- name: three replicas pass
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, namespace: shop}
    spec: {replicas: 3}
  expect: {allowed: true}
- name: four are too many
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, namespace: shop}
    spec: {replicas: 4}
  expect: {allowed: false}
- name: the load test has an exception
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: load-test, namespace: perf}
    spec: {replicas: 20}
  expect: {allowed: true}

/**
 * Single requests of operators that a shipped policy denies, each model-written after a public report or the operator's
 * source. The policy's README must name the operator, and its ready exception must admit that operator alone.
 */
import { expect, it } from 'vitest';
import { clusterWith, operatorsIn, readyExceptionsOf } from './all-denying.ts';
import * as a from './compliant-objects.ts';

const named = (name, metadata = {}) => ({ metadata: { name, ...metadata } });
const volumeAt = (path) => ({ object: a.volume({ spec: { csi: null, hostPath: { path } } }) });
const oneReplica = (name) => ({ object: a.deployment({ ...named(name), spec: { replicas: 1 } }) });

const claimDeletion = (name) => ({ oldObject: a.claim(named(name, { labels: { 'deletion-protection': 'true' } })) });
const TEMPORARY_CLAIM = claimDeletion('prime-3f9a');
const SOLVER_INGRESS = {
  object: a.ingress({ ...named('cm-acme-http-solver-b7k2p'), spec: { ingressClassName: 'public' } }),
};

const DENIALS = [
  ['host-path-volumes', 'minikube', volumeAt('/tmp/hostpath-provisioner/shop/data')],
  ['host-path-volumes', 'MicroK8s', volumeAt('/var/snap/microk8s/common/default-storage/shop-data-pvc-1')],
  ['protect-volumes', 'CDI', TEMPORARY_CLAIM],
  ['protect-crds', 'Gatekeeper', { oldObject: a.definition(named('k8srequiredlabels.constraints.gatekeeper.sh')) }],
  ['protect-crds', 'Crossplane', { oldObject: a.definition(named('xdatabases.example.com')) }],
  ['ingress-classes', 'cert-manager', SOLVER_INGRESS],
  ['image-registries', 'cert-manager', { object: a.podWith({ image: 'example.org/cert-manager-acmesolver:v1' }) }],
  ['required-labels', 'Flagger', { object: a.deployment(named('web-primary', { labels: null })) }],
  ['replicas', 'Flagger', oneReplica('web-primary')],
  ['replicas', 'Kubescape', oneReplica('kubescape')],
  ['owner-labels', 'Flux Operator', a.update(a.namespace(), { metadata: { labels: { team: null } } })],
  ['pod-exec', 'Velero', a.exec],
  ['pod-exec', 'GitLab Runner', a.exec],
  ['priority-classes', 'GPU Operator', { object: a.pod({ spec: { priorityClassName: 'system-node-critical' } }) }],
  ['service-types', 'Envoy Gateway', { object: a.service({ spec: { type: 'LoadBalancer' } }) }],
];

async function isDenied(cluster, request, account) {
  const decisions = await cluster({ ...request, user: `system:serviceaccount:${account}` });
  return decisions.some(({ action }) => action === 'Deny');
}

it.for(DENIALS)('%s denies a request of %s, and its README says so', async ([policy, operator, request]) => {
  expect(await isDenied(clusterWith([policy]), request, 'operators:operator')).toBe(true);
  expect(operatorsIn(policy)).toContain(operator);
});

it.for([
  ['protect-volumes', 'cdi:cdi-sa', TEMPORARY_CLAIM],
  ['protect-volumes', 'cdi:cdi-sa', claimDeletion('tmp-pvc-3f9a')],
  ['protect-volumes', 'cdi:cdi-sa', claimDeletion('tmp-source-pvc-3f9a')],
  ['ingress-classes', 'cert-manager:cert-manager', SOLVER_INGRESS],
])('the ready exception of %s admits %s, and no other user', async ([policy, account, request]) => {
  const cluster = clusterWith([policy], readyExceptionsOf(policy));

  expect(await isDenied(cluster, request, account)).toBe(false);
  expect(await isDenied(cluster, request, 'shop:other')).toBe(true);
});

/** Policies with compliant requests of any size, each of which makes the cost of the filter grow in another way. */
import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import {
  compliantIngress,
  compliantRole,
  compliantTemplate,
  shippedDenying,
  withDomains,
} from '../../support/fixtures/workloads.ts';
import { policy, rule } from './judge.ts';

const KINDS = clusterKindsFor({});
const times = (length, make) => Array.from({ length }, (_, index) => make(index));
export const create = (object) => buildRequest({ object }, KINDS);
export const update = (object, oldObject) => buildRequest({ operation: 'UPDATE', object, oldObject }, KINDS);
export const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'Job', name: 'web', uid: '1', controller: true }];

export function podOf(sizes) {
  const { metadata, spec } = compliantTemplate('web', sizes);
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web', namespace: 'shop', ownerReferences, ...metadata },
    spec,
  };
}

const WIDGETS = { matchConstraints: { resourceRules: [rule('widgets', ['example.com'])] } };
export const pipeline = (count) => ({
  ...{ uid: '1', operation: 'CREATE', name: 'a', namespace: 'shop', userInfo: { username: 'a' } },
  kind: { group: 'example.com', version: 'v1', kind: 'Widget' },
  resource: { group: 'example.com', version: 'v1', resource: 'widgets' },
  object: {
    ...{ apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'a', namespace: 'shop' } },
    spec: { tasks: times(count, (index) => ({ name: `task-${index}`, after: [`task-${count - 1 - index}`] })) },
  },
});
const knownTasks = policy('tasks', 'object.spec.tasks.all(t, t.after.all(name, name in variables.names))', {
  ...WIDGETS,
  variables: [{ name: 'names', expression: 'object.spec.tasks.map(t, t.name)' }],
});
const noCredentials = times(8, (index) =>
  policy(
    `credential-${index}`,
    `object.spec.containers.all(c, c.?env.orValue([]).all(e, !e.?value.orValue('').matches('(?i)(service${index}|vendor${index})[_-]?(access|secret)[_-]?key[=:] *[A-Z0-9]{20,}')))`,
  ),
).flat();

function withValue(length) {
  const pod = podOf({ variables: 1 });
  pod.spec.containers[0].env[0].value = 'a'.repeat(length);
  return create(pod);
}

/** A name, the policies, the request of a size, and a size that is too large for their filter. */
export const GROWING = [
  [
    'hosts and 400 domains',
    () => withDomains(shippedDenying(['ingress-hosts']), 400),
    (size) => create(compliantIngress(size)),
    2_000,
  ],
  [
    'hosts and certificates',
    () => shippedDenying(['ingress-tls', 'ingress-hosts']),
    (size) => create(compliantIngress(size)),
    2_000,
  ],
  ['tasks that name each other', () => knownTasks, pipeline, 20_000],
  ['a long variable and 8 patterns', () => noCredentials, withValue, 1_000_000],
  [
    'containers',
    () => shippedDenying(['pod-security-restricted', 'image-registries', 'resource-limits'], 200),
    (containers) => create(podOf({ containers })),
    2_000,
  ],
  [
    'rules of a role',
    () => shippedDenying(['rbac-wildcards', 'rbac-secrets', 'rbac-cluster-control']),
    (size) => create(compliantRole(size)),
    10_000,
  ],
];

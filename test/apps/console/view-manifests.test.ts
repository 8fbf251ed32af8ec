/** What the console hands to the playground compiles to what the cluster runs. */
import { expect, it } from 'vitest';
import { viewManifests } from '#apps/console/view-manifests.ts';
import { viewOf } from '#engine/policy';
import { compile, exception, mutation, NOT_BAD, object, policy, withParam } from '../../support/fixtures/manifests.ts';

const CAPABILITIES = 'object.spec.containers.all(c, size(c.?securityContext.?capabilities.?add.orValue([])) == 0)';
const HOST_PATHS = 'object.spec.?volumes.orValue([]).all(v, !has(v.hostPath))';
const PODS = { resources: ['pods'] };
const POLICIES = [
  policy('capabilities', CAPABILITIES, PODS),
  policy('paths', HOST_PATHS, PODS),
  policy('limits', NOT_BAD, withParam({ name: 'limits', namespace: 'default' })),
  object('ConfigMap', 'limits'),
  mutation('mark'),
];
const viewIn = (manifests) => viewOf(compile(manifests), { cluster: 'prod', now: 0 });

it.each([
  ['all namespaces', { policies: ['limits'] }],
  ['a mutation', { mutations: ['mark'], namespaces: ['shop'], objects: [{ kind: 'Deployment', name: 'web' }] }],
  [
    'values of containers',
    { policies: ['capabilities'], namespaces: ['shop'], containers: ['app'], allow: { capabilities: ['NET_RAW'] } },
  ],
  [
    'values of the Pod',
    { policies: ['paths'], namespaces: ['shop'], containers: ['app'], allow: { hostPaths: [{ path: '/var/log' }] } },
  ],
])('policies, params and an exception for %s', (_, spec) => {
  const view = viewIn([...POLICIES, exception('e', { ...spec, expires: '2099-01-01' })]);
  expect(viewIn(viewManifests(view))).toEqual(view);
});

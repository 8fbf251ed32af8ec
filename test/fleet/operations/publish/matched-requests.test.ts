/** Only a request that an API server sends, and that both a policy and its binding match, can be refused. */
import { expect, it } from 'vitest';
import { listMatchedRequests } from '#fleet/operations/publish/matched-requests.ts';
import { compile, NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';

const rule = (operation, group, ...resources) => ({
  apiGroups: [group],
  apiVersions: ['*'],
  operations: [operation],
  resources,
});
const PODS = rule('CREATE', '', 'pods');
const ALL = rule('*', '*', '*');

it.each([
  ['CONNECT is only for a subresource', rule('CONNECT', '', 'pods', 'pods/exec'), {}, ['CONNECT pods/exec']],
  ['a subresource has one operation', rule('CREATE', '', 'pods/status', 'pods/eviction'), {}, ['CREATE pods/eviction']],
  ['a wildcard has that operation', rule('*', '', 'pods/status'), {}, ['* pods/status']],
  ['an unknown subresource has any', rule('CREATE', 'example.com', 'pools/drain'), {}, ['CREATE pools/drain']],
  ['the core group has no custom resource', rule('CREATE', '', 'pod'), {}, []],
  ['policies get no TokenReview', rule('CREATE', 'authentication.k8s.io', 'tokenreviews'), {}, []],
  ['a binding narrows a wildcard', ALL, { resourceRules: [PODS] }, ['CREATE pods/']],
  ['a binding widens nothing', PODS, { resourceRules: [ALL] }, ['CREATE pods/']],
  ['a binding can miss its policy', PODS, { resourceRules: [rule('UPDATE', '', 'pods')] }, []],
  ['a binding can exclude all', PODS, { excludeResourceRules: [ALL] }, []],
  [
    'an excluded name leaves the others',
    PODS,
    { excludeResourceRules: [{ ...PODS, resourceNames: ['a'] }] },
    ['CREATE pods/'],
  ],
])('%s', (_, ofPolicy, matchResources, expected) => {
  const spec = { matchConstraints: { resourceRules: [ofPolicy] } };
  const [compiled] = compile(policy('p', NOT_BAD, { spec, binding: { matchResources } })).validating;

  const requests = listMatchedRequests(compiled, compiled.bindings);

  expect(requests.map(({ operation, resource, subresource }) => `${operation} ${resource}/${subresource}`)).toEqual(
    expected,
  );
});

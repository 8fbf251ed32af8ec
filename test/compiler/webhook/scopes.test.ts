import { expect, it } from 'vitest';
import { withNamespacedScopes } from '#compiler/webhook/routing-entry.ts';
import { mayMatchClusterScoped, mayMatchNamespaces, mayPassEverySelector } from '#compiler/webhook/scopes.ts';
import { entry, rule } from './fixtures.ts';

it.each([
  { name: 'Pods', given: rule('pods pods/exec'), may: [] },
  { name: 'Pods and Nodes', given: rule('pods nodes'), may: ['lack a namespace', 'pass every selector'] },
  { name: 'Namespaces', given: rule('namespaces/status'), may: ['lack a namespace', 'be a Namespace'] },
  { name: 'Namespaces and Pods', given: rule('namespaces pods'), may: ['lack a namespace', 'be a Namespace'] },
  {
    name: 'Namespaces in their scope',
    given: rule('namespaces', { scope: 'Cluster' }),
    may: ['lack a namespace', 'be a Namespace'],
  },
  {
    name: 'a custom group beside a built-in one',
    given: rule('pods', { apiGroups: ['', 'example.com'] }),
    may: ['lack a namespace', 'pass every selector'],
  },
  { name: 'all namespaced objects', given: rule('*', { scope: 'Namespaced' }), may: [] },
  { name: 'all objects', given: rule('*'), may: ['lack a namespace', 'pass every selector', 'be a Namespace'] },
])('an object of a rule for $name may $may', ({ given, may }) => {
  expect([
    ...(mayMatchClusterScoped(given) ? ['lack a namespace'] : []),
    ...(mayPassEverySelector(given) ? ['pass every selector'] : []),
    ...(mayMatchNamespaces(given) ? ['be a Namespace'] : []),
  ]).toEqual(may);
});

it.each([
  ['Pods', rule('pods pods/exec'), 'Namespaced'],
  ['workloads', rule('deployments jobs', { apiGroups: ['apps', 'batch'] }), 'Namespaced'],
  ['Pods and Namespaces', rule('pods namespaces'), '*'],
  ['a wildcard', rule('*'), '*'],
  ['Pods of any group', rule('pods', { apiGroups: ['*'] }), '*'],
  ['a custom kind', rule('services', { apiGroups: ['serving.knative.dev'] }), '*'],
  ['a rule that matches nothing', rule('pods', { scope: 'Cluster' }), 'Cluster'],
])('the scope that a webhook gets for %s', (_, given, scope) => {
  const { webhook, parts } = withNamespacedScopes(entry({ webhook: { rules: [given] }, parts: [{ rules: [given] }] }));

  expect([webhook.rules, parts[0].rules]).toEqual([[{ ...given, scope }], [{ ...given, scope }]]);
});

import { expect, it } from 'vitest';
import { mayMatchClusterScoped, mayMatchNamespaces, mayPassEverySelector } from '#compiler/webhook/scopes.ts';
import { rule } from './fixtures.ts';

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

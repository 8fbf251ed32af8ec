import { expect, it } from 'vitest';
import { heaviestChains } from '#compiler/webhook/call-chains.ts';
import { is, isNot, rule } from './fixtures.ts';

const call = (name, weight, more = {}) => ({
  name,
  weight,
  key: name,
  rules: [rule('secrets')],
  namespaces: [],
  ...more,
});
const inEnv = (env) => ({ namespaces: [is('env', env)] });
const on = (resources, more) => ({ rules: [rule(resources, more)] });

const chainsOf = (calls) =>
  heaviestChains(calls).map(
    ({ request, calls: made, weight }) =>
      `${request.resources} ${request.scope}: ${made.map(({ name }) => name).join('')} ${weight}`,
  );

it.each([
  ['calls for one resource add up', [call('a', 1), call('b', 2)], ['secrets Namespaced: ab 3']],
  [
    'also in other versions',
    [call('a', 1), call('b', 2, on('secrets', { apiVersions: ['v2'] }))],
    ['secrets Namespaced: ab 3'],
  ],
  [
    'the heaviest chain comes first',
    [call('a', 1, on('pods')), call('b', 2)],
    ['secrets Namespaced: b 2', 'pods Namespaced: a 1'],
  ],
  [
    'Pods are the example',
    [call('a', 1, { rules: [rule('secrets'), rule('pods'), rule('services')] })],
    ['pods Namespaced: a 1'],
  ],
  [
    'of alternatives, the first of the heaviest counts',
    [call('a', 1, { key: 'k' }), call('b', 3, { key: 'k' }), call('c', 3, { key: 'k' })],
    ['secrets Namespaced: b 3'],
  ],
  [
    'selectors can exclude each other',
    [call('a', 1, inEnv('x')), call('b', 2, inEnv('y')), call('c', 2, inEnv('z'))],
    ['secrets Namespaced: b 2'],
  ],
  [
    'two light calls can outweigh a heavy one',
    [call('a', 3, inEnv('x')), call('b', 2, inEnv('y')), call('c', 2, { namespaces: [isNot('env', 'x')] })],
    ['secrets Namespaced: bc 4'],
  ],
  [
    'an object without a namespace matches all selectors',
    [
      call('a', 1, { ...on('nodes', { scope: 'Cluster' }), ...inEnv('x') }),
      call('b', 2, { ...on('nodes', { scope: 'Cluster' }), ...inEnv('y') }),
    ],
    ['nodes Cluster: ab 3'],
  ],
  ['no request comes from the wrong scope', [call('a', 1, on('pods', { scope: 'Cluster' }))], []],
  [
    'two wildcards meet where neither names a request',
    [
      call('a', 1, on('pods', { apiGroups: ['*'], scope: 'Namespaced' })),
      call('b', 2, on('*', { apiGroups: ['apps'], scope: 'Namespaced' })),
    ],
    ['pods Namespaced: ab 3', '* Namespaced: b 2', 'pods Namespaced: a 1'],
  ],
])('%s', (_, calls, chains) => {
  expect(chainsOf(calls)).toEqual(chains);
});

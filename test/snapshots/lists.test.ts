import { expect, it } from 'vitest';
import { listsOf, sharedQueriesOf } from '#snapshots/lists.ts';
import { queriesOf } from '#snapshots/queries.ts';

const CONFIG_MAPS = { apiVersion: 'v1', kind: 'ConfigMap', resource: 'configmaps', namespaced: true };
const lookup = (more) => ({ ...CONFIG_MAPS, verb: 'list', fields: [['data']], ...more });

it.each([
  ['namespaces', { namespaces: true }],
  ['access checks', { access: true }],
  ['params', { params: [CONFIG_MAPS, { ...CONFIG_MAPS, namespace: 'ops', name: 'limits' }] }],
  ['a look-up', { lookups: [lookup({ verb: 'get', name: 'limits' })] }],
  ['look-ups that share a list', { lookups: [lookup(), lookup({ fields: [['metadata', 'labels']] })] }],
])('an inventory has each list that a snapshot needs for %s', (_, needs) => {
  const scope = { namespaces: false, access: false, params: [], ...needs };
  const needed = listsOf(scope).map(({ query }) => query);

  expect(needed).not.toEqual([]);
  expect([...queriesOf(scope), ...sharedQueriesOf(scope)]).toEqual(expect.arrayContaining(needed));
});

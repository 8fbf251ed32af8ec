/** What a new sender may take from the stored snapshot while a list fails. */
import { expect, it } from 'vitest';
import { ClusterError } from '#cluster-client';
import { StillListing } from '#snapshots/contents.ts';
import { lastStateOf } from '#snapshots/last-state.ts';
import { object } from '../support/fixtures/manifests.ts';
import { joinedCluster, tenant } from './joined-cluster.ts';

const paramOf = (more) => ({ apiVersion: 'v1', kind: 'ConfigMap', ...more });
const scopeWith = (...params) => ({ namespaces: false, access: false, params });

const ENTRIES = {
  byName: paramOf({ name: 'limits' }),
  byNamespace: paramOf({ namespace: 'policy' }),
  bySelector: paramOf({ selector: 'use=yes' }),
};
const STORED = {
  time: 0,
  scope: scopeWith(...Object.values(ENTRIES)),
  params: new Map([
    [
      'v1/ConfigMap',
      [
        object('ConfigMap', 'limits', 'shop'),
        object('ConfigMap', 'central', 'policy'),
        object('ConfigMap', 'chosen', 'shop', { labels: { use: 'yes' } }),
      ],
    ],
  ]),
};

function lastKeysOf(param) {
  const part = { subject: { kind: 'params', param }, source: 'ConfigMap params (v1)' };
  const state = lastStateOf({ part }, scopeWith(param), STORED);
  return state && [...state.table.entries()].map(([key]) => key);
}

it.each([
  ['byName', 'shop/limits'],
  ['byNamespace', 'policy/central'],
  ['bySelector', 'shop/chosen'],
])('the entry %s gets only its own params, because the lists of the others may work', (entry, key) => {
  expect(lastKeysOf(ENTRIES[entry])).toEqual([key]);
});

it('a param that the snapshot was not made for is unknown, and not absent', () => {
  expect(lastKeysOf(paramOf({ name: 'new' }))).toBeUndefined();
});

it.each([
  [60, 'may be out of date'],
  [3_600, 'decided by the last state'],
])('a last state of %i seconds that is listed again gets the warning "%s"', async (seconds, text) => {
  const cluster = await joinedCluster(tenant('shop'));
  const send = await cluster.startSender();
  await send();
  cluster.failing.set('configmaps', new ClusterError('other', 'the list fails'));
  cluster.world.tick(seconds);
  await send();

  cluster.failing.set('configmaps', new StillListing('configmaps are still being listed'));
  await (await cluster.startSender())();

  const { allowed, warnings = [] } = await cluster.ask('param', 'shop');
  expect([allowed, warnings]).toEqual([true, [expect.stringContaining(text)]]);
});

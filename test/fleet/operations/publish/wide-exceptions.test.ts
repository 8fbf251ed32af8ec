/** A plan says when a new or changed exception covers all objects in all namespaces. */
import { expect, it } from 'vitest';
import { exception, policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const MAPS = policy('maps');
const excepting = (spec) => exception('agent', { policies: ['maps'], expires: '2099-01-01', ...spec });
const IN_SHOP = { namespaces: ['shop'] };

it.each([
  { change: 'is new', after: {}, warns: true },
  { change: 'names only a cluster', after: { clusters: ['prod'] }, warns: true },
  { change: 'loses its namespaces', before: IN_SHOP, after: {}, warns: true },
  { change: 'is renewed', before: {}, after: { expires: '2099-02-01' }, warns: true },
  { change: 'stays as it is', before: {}, after: {}, warns: false },
  { change: 'has namespaces', after: IN_SHOP, warns: false },
  { change: 'has objects', after: { objects: [{ kind: 'ConfigMap', name: 'a' }] }, warns: false },
  {
    change: 'has a condition',
    after: { matchConditions: [{ name: 'a', expression: 'has(object.data)' }] },
    warns: false,
  },
  { change: 'has ended', after: { expires: '2001-01-01' }, warns: false },
])('an exception that $change gets the warning: $warns', async ({ before, after, warns }) => {
  const world = await createWorld({ prod: {} });
  await world.publish([MAPS, ...(before ? [excepting(before)] : [])]);

  const { warnings } = await world.sync([MAPS, policy('other'), excepting(after)], { isDryRun: true });

  expect(warnings.some((text) => text.includes('agent turns off maps for all objects in all namespaces'))).toBe(warns);
});

import { expect, it } from 'vitest';
import { connectCluster } from '#fleet/operations';
import { NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const MAPS = policy('maps');
const WIDER = [MAPS, policy('secrets', NOT_BAD, { resources: ['secrets'] })];
const WITH_FACTS = [MAPS, policy('frozen', 'namespaceObject != null')];

it.each([
  {
    connected: 'with generated webhooks',
    options: {},
    next: WITH_FACTS,
    fix: /^run `postern connect prod`, and apply the file that it writes$/,
  },
  {
    connected: 'for its URLs',
    options: { asksForUrls: true },
    next: WIDER,
    fix: /the `rules` of the file that it writes if they are hand-written, or else apply that file$/,
  },
  { connected: 'for its URLs', options: { asksForUrls: true }, next: WITH_FACTS, fix: /do not wait.*new facts$/ },
  {
    connected: 'without being read',
    options: { withoutCluster: true },
    next: WIDER,
    fix: /^run `postern connect prod --without-cluster`/,
  },
])('a pending cluster that was connected $connected is told: $fix', async ({ options, next, fix }) => {
  const world = await createWorld();
  await world.publish([MAPS]);
  await connectCluster(world.fleet(), 'prod', {}, options);

  expect((await world.publish(next)).connectFixes.get('prod')).toMatch(fix);
});

it.each([
  { cluster: 'that postern.yaml declares', declared: { prod: {} }, next: WIDER },
  { cluster: 'that is not pending', declared: {}, next: [policy('maps', 'true')] },
])('a cluster $cluster is not told to connect', async ({ declared, next }) => {
  const world = await createWorld(declared);
  await world.publish([MAPS]);
  await world.connect('prod');

  expect((await world.publish(next)).connectFixes.size).toBe(0);
});

it('a sync that sees only generated webhooks ends the advice for hand-written ones', async () => {
  const world = await createWorld();
  await world.publish([MAPS]);
  await world.connect('prod', {}, { asksForUrls: true });
  world.project.clusters = { prod: {} };
  await world.sync([MAPS]);
  world.project.clusters = {};

  expect((await world.publish(WIDER)).connectFixes.get('prod')).not.toContain('hand-written');
});

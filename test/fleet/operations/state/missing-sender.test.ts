/** What `status` says of a cluster whose snapshot nothing renews. */
import { expect, it } from 'vitest';
import { fleetStatus, reminders } from '#fleet/operations';
import { sendStatus } from '#sender/send-probe.ts';
import { policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const FROZEN = policy('frozen', 'namespaceObject != null');

async function statusOf(world) {
  const found = await fleetStatus(world.fleet(), true);
  return { healthy: found.healthy, notes: reminders(found, world.project, world.now()) };
}

it('it names `facts watch` at once, and stays healthy, until a sender reports', async () => {
  const world = await createWorld({ prod: { facts: 'snapshot' } });
  await world.sync([FROZEN]);
  expect(await statusOf(world)).toEqual({
    healthy: true,
    notes: [expect.stringContaining('postern facts watch prod')],
  });

  await sendStatus(world.fleet(), 'prod', {});
  expect(await statusOf(world)).toEqual({ healthy: true, notes: [] });
});

it.each([
  ['needs no facts', { facts: 'snapshot' }, policy('maps'), {}],
  ['has live facts', {}, FROZEN, {}],
  ['has a sender from postern', { facts: 'snapshot' }, FROZEN, { store: 's3://bundles', image: 'postern:1' }],
])('it says nothing of a cluster that %s', async (_, settings, manifests, project) => {
  const world = await createWorld({ prod: settings });
  Object.assign(world.project, project);
  await world.sync([manifests]);

  expect((await statusOf(world)).notes).toEqual([]);
});

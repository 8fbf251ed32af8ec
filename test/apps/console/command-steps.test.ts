/** The console reads its next step from the real output of commands. */
import { expect, it } from 'vitest';
import { runMove } from '#apps/cli/fleet/run-move.ts';
import { syncReport } from '#apps/cli/fleet/sync-report.ts';
import { askedFlags, canConfirm, remainingSteps } from '#apps/console/command-steps.ts';
import { headlineOf, nextSteps } from '#apps/console/overview.ts';
import { fleetStatus, policyMatrix, syncFleet } from '#fleet/operations';
import { NO_ACCESS } from '../../fleet/operations/fake-cluster.ts';
import { createWorld } from '../../fleet/operations/world.ts';
import { testIo } from '../../support/fake-io.ts';
import { build, NATIVE, NOT_BAD, policy } from '../../support/fixtures/manifests.ts';

const without = (world, names) =>
  world.fleet({ cluster: (name) => (names.includes(name) ? NO_ACCESS : world.cluster(name).client) });

it.each([
  [['dev'], true],
  [['dev', 'prod'], false],
])('with %j out of reach, a sync can be confirmed: %s', async (names, expected) => {
  const world = await createWorld({ dev: {}, prod: {} });
  await world.sync([policy('a')]);
  const plan = await syncFleet(without(world, names), { ...(await build([policy('a'), policy('b')])), isDryRun: true });

  expect(canConfirm({ code: 1, out: syncReport(plan, 'text', true, testIo()), err: '' })).toBe(expected);
});

it('finds the flag that a deletion needs', async () => {
  const world = await createWorld({ prod: {} });
  await world.sync([policy('a'), policy('b')]);
  const refusal = await syncFleet(world.fleet(), { ...(await build([policy('a')])), isDryRun: true }).catch(
    (error) => error,
  );

  expect(askedFlags({ code: 2, out: '', err: refusal.message })).toEqual(['--allow-deletion']);
});

it.each([
  [['prod'], [expect.stringMatching(/`postern sync .*prod|prod.*`postern sync /)]],
  [[], []],
])('after a rollback with %j out of reach, these steps remain: %j', async (names, expected) => {
  const world = await createWorld({ dev: {}, prod: {} });
  await world.sync([policy('a')]);
  await world.sync([policy('a'), policy('b', NOT_BAD, NATIVE)]);
  world.project.policies = [];
  const io = testIo();
  const args = { given: () => false, text: () => undefined };
  await runMove(without(world, names), { kind: 'rollback', channel: 'stable' }, args, io, { updatesClusters: true });

  expect(remainingSteps({ code: 0, out: io.output(), err: '' }).slice(0, 1)).toEqual(expected);
});

it('names the promotion for a cluster of another channel, and is not green until then', async () => {
  const world = await createWorld({ dev: {}, prod: { channel: 'late' } });
  await world.sync([policy('a')]);
  world.tick(60);
  await world.sync([policy('a'), policy('b')]);
  const check = async () => ({
    ...(await policyMatrix(world.fleet(), await fleetStatus(world.fleet(), true))),
    ownChannel: 'stable',
  });

  expect(nextSteps(await check(), undefined)).toEqual([
    expect.stringMatching(/of prod, .*`postern promote stable late`/),
  ]);
  expect(headlineOf(await check()).tone).toBe('warn');
  await world.move({ kind: 'promote', from: 'stable', channel: 'late' });
  expect(headlineOf(await check()).tone).toBe('good');
});

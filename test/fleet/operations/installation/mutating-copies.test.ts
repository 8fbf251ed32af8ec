/** A native copy of a mutation is delivered, reported and undone like one of a validation. */
import { describe, expect, it } from 'vitest';
import { runMove } from '#apps/cli/fleet/run-move.ts';
import {
  fleetStatus,
  nativePolicies,
  readClusters,
  refreshRequest,
  suspendCluster,
  suspendPolicy,
  syncFleet,
  syncRoles,
} from '#fleet/operations';
import { nativeIn } from '#fleet/operations/objects/installed.ts';
import { outageText } from '#fleet/report/status-words.ts';
import { testIo } from '../../../support/fake-io.ts';
import { compile, NATIVE, NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';
import { defaulting } from '../../../support/fixtures/marked-mutations.ts';
import { exportedFleet, suspendExports } from '../exported-fleet.ts';
import { createWorld } from '../world.ts';

const tier = (value, more) => defaulting('tier', { value: `'${value}'`, ...more });
const PLAIN = tier('good', { annotations: {} });
const POLICY = 'MutatingAdmissionPolicy tier';
const BINDING = 'MutatingAdmissionPolicyBinding tier';

const patchIn = (cluster) => JSON.stringify(cluster.objects.get(POLICY)?.spec.mutations);
const webhooksOf = ({ objects }) => [...objects.values()].flatMap(({ webhooks = [] }) => webhooks);

async function synced(...versions) {
  const world = await createWorld({ prod: {} });
  for (const version of versions) await world.sync([version]);
  return { world, prod: world.cluster('prod') };
}

async function rollBack(world) {
  const io = testIo();
  const fleet = world.fleet({ project: { ...world.project, policies: [] } });
  const args = { given: () => false, text: () => undefined };
  await runMove(fleet, { kind: 'rollback', channel: 'stable' }, args, io, { updatesClusters: true });
  return io.output();
}

describe('a direct sync', () => {
  it('adds and removes the copy with its mark, and leaves the webhooks as they are', async () => {
    const { world, prod } = await synced(PLAIN);
    const webhooks = webhooksOf(prod);

    const { clusters } = await world.sync([tier('good')]);
    expect(clusters[0].actions).toEqual([POLICY, BINDING].map((name) => expect.stringContaining(name)));
    expect(webhooksOf(prod)).toEqual(webhooks);
    expect(await nativePolicies(world.store, [])).toEqual({ mutate: ['tier'], validate: [] });

    await world.sync([PLAIN]);
    expect(await nativeIn(prod.client)).toEqual([]);
  });

  it('warns in a cluster that is too old, and still copies the validations', async () => {
    const world = await createWorld({ prod: {} });
    world.cluster('prod').kubernetes = '1.35';
    const { clusters } = await world.sync([tier('good'), policy('maps', NOT_BAD, NATIVE)]);

    expect(clusters[0].diagnostics).toContainEqual(
      expect.objectContaining({ code: 'not-native', message: expect.stringMatching(/tier: .*1\.36/) }),
    );
    expect((await nativeIn(world.cluster('prod').client)).map(({ name }) => name)).toEqual(['maps', 'maps']);
  });

  it('removes an unwanted copy in an outage too', async () => {
    const { world, prod } = await synced(tier('bad'));
    world.app = undefined;
    await world.sync([PLAIN]);

    expect(await nativeIn(prod.client)).toEqual([]);
  });

  it('needs the right to write copies only if one is wanted', async () => {
    const { world } = await synced();
    const mayWrite = async (manifests) =>
      (await syncRoles(world.fleet(), compile(manifests), world.project.clusters, []))
        .flatMap(({ rules = [] }) => rules)
        .some(({ resources, verbs }) => resources.includes('mutatingadmissionpolicies') && verbs.includes('patch'));

    expect([await mayWrite([PLAIN]), await mayWrite([tier('good')])]).toEqual([false, true]);
  });
});

it('status says that an outage keeps the patch, and notices a deleted binding', async () => {
  const { world, prod } = await synced(tier('good'));
  const status = async () => (await fleetStatus(world.fleet(), true)).clusters[0];
  expect(await status()).toMatchObject({
    state: 'enforcing',
    outage: {
      patches: ['tier'],
      refusesAll: [],
      skips: [],
      summary: expect.stringMatching(/keeps the patches of tier, except for a sidecar .*; admits the rest$/),
    },
  });
  expect(outageText(await status())).toBe('refuses violators');

  prod.objects.delete(BINDING);
  expect(await status()).toMatchObject({ state: 'pending', reason: expect.stringContaining(BINDING) });
});

describe('a bad copy', () => {
  it('is restored by a rollback', async () => {
    const { world, prod } = await synced(tier('good'), tier('bad'));

    expect(await rollBack(world)).not.toContain('goes on');
    expect(patchIn(prod)).toContain('good');
  });

  it('is named if the rollback cannot reach its cluster', async () => {
    const { world, prod } = await synced(tier('good'), tier('bad'));
    prod.isDown = true;

    expect(await rollBack(world)).toContain('in prod, a native copy goes on making the old patch until you run');
  });

  it('is not named by a rollback that only brings a copy back', async () => {
    const { world, prod } = await synced(tier('good'), PLAIN);
    prod.isDown = true;

    expect(await rollBack(world)).not.toContain('goes on');
  });

  it('loses its binding when the cluster is suspended', async () => {
    const { world, prod } = await synced(tier('bad'));
    await suspendCluster(prod.client, 'prod', world.sleep);

    expect([prod.objects.has(POLICY), prod.objects.has(BINDING)]).toEqual([true, false]);
  });

  it('is stopped by the command that a suspension prints, which no rollback undoes', async () => {
    const { world, prod } = await synced(tier('good'), tier('bad'));
    const { clusters } = await readClusters(world.store);
    const result = await suspendPolicy(world.fleet(), clusters, 'tier', 600_000);
    expect(JSON.stringify(result)).toContain(
      'still patches. `kubectl --context prod delete mutatingadmissionpolicybinding tier`',
    );

    prod.objects.delete(BINDING);
    await rollBack(world);
    expect(prod.objects.has(BINDING)).toBe(false);
  });

  it('stays stopped when a refresh finishes a rollback', async () => {
    const { world, prod } = await synced(tier('good'), tier('bad'));
    await suspendPolicy(world.fleet(), (await readClusters(world.store)).clusters, 'tier', 600_000);
    prod.objects.delete(BINDING);
    prod.isDown = true;
    await rollBack(world);

    prod.isDown = false;
    await syncFleet(world.fleet(), await refreshRequest(world.fleet(), undefined));
    expect([patchIn(prod), prod.objects.has(BINDING)]).toEqual([expect.stringContaining('good'), false]);
  });
});

it('an export has the copy, which its sender reports, a rollback names first, and a suspension unbinds', async () => {
  const { world, prod, out, join, deliverInStages, status, textOf } = await exportedFleet();
  await join();
  await deliverInStages([tier('good')]);
  await deliverInStages([tier('bad')]);
  expect([patchIn(prod), (await status()).state]).toEqual([expect.stringContaining('bad'), 'enforcing']);

  expect(await rollBack(world)).toMatch(/^in prod, a native copy goes on making the old patch/);

  await suspendExports(['prod'], out);
  expect((await textOf('native.yaml')).match(/^kind: .*/gm)).toEqual(['kind: MutatingAdmissionPolicy']);
});

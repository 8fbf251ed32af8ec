/** `promote` and `rollback` move the channel, and then update the clusters of a direct sync. */
import { describe, expect, it } from 'vitest';
import { runMove } from '#apps/cli/fleet/run-move.ts';
import { ClusterError } from '#cluster-client';
import { readClusters, refreshRequest, suspendCluster, suspendPolicy, syncFleet } from '#fleet/operations';
import { withLease } from '#fleet/operations/documents/lease.ts';
import { StoreError } from '#runtime/bundle';
import { exportedFleet, suspendExports } from '../../../fleet/operations/exported-fleet.ts';
import { createWorld } from '../../../fleet/operations/world.ts';
import { testIo } from '../../../support/fake-io.ts';
import { NATIVE, NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';

const MAPS = policy('maps');
const SECRETS = policy('secrets', NOT_BAD, { resources: ['secrets'] });
const COPIED = policy('copied', "object.metadata.name != 'good'", NATIVE);

const PROMOTE = { kind: 'promote', from: 'stable', channel: 'late' };
const ROLLBACK = { kind: 'rollback', channel: 'stable' };
const WEBHOOKS = 'ValidatingWebhookConfiguration postern';
const BINDING = 'ValidatingAdmissionPolicyBinding copied';
const STEP = 'pending until `postern sync --no-publish` gives them new webhooks:\n  prod\n';

async function run(world, intent, { flags = [], changes = {}, updatesClusters = true, io = testIo() } = {}) {
  const fleet = world.fleet({ project: { ...world.project, policies: [] }, ...changes });
  const args = { given: (flag) => flags.includes(flag), text: () => (flags.includes('json') ? 'json' : undefined) };
  world.writes.length = 0;
  const code = await runMove(fleet, intent, args, io, { updatesClusters });
  world.tick();
  return { code, out: io.output(), touched: world.writes.filter((write) => write.startsWith('prod: ')) };
}

/** `prod` follows `late`, which lacks the policy for Secrets that `stable` has. */
async function beforePromotion(settings = {}) {
  const world = await createWorld({ prod: { channel: 'late', ...settings }, dev: {} });
  await world.sync([MAPS]);
  await world.sync([MAPS, SECRETS]);
  return world;
}

describe('a promotion', () => {
  it('is enforced when the command ends, also in an outage, and leaves other channels alone', async () => {
    const world = await beforePromotion();
    const { code, out } = await run(world, PROMOTE);

    expect([code, out]).toEqual([0, expect.stringMatching(/late is at revision 2.*\nprod {2}enforcing revision 2\n/)]);
    expect(out).not.toMatch(/pending|sync/);
    expect(world.writes.filter((write) => write.includes('dev'))).toEqual([]);
    expect(await world.verdict('prod', 'Secret', 'bad')).toBe('denied');
    world.app = undefined;
    expect(await world.verdict('prod', 'Secret', 'bad')).toBe('refused');
  });

  it('does not close a cluster on facts that nobody renews', async () => {
    const world = await createWorld({ prod: { channel: 'late' }, dev: { facts: 'snapshot' } });
    world.project.sealingKey = undefined;
    await world.sync([MAPS]);
    await world.sync([MAPS, policy('frozen', "namespaceObject.metadata.name != 'frozen'")]);

    const { out, touched } = await run(world, PROMOTE);

    expect([out, touched]).toEqual([expect.stringMatching(/prod.*frozen would refuse compliant requests/), []]);
    expect((await refreshRequest(world.fleet(), undefined)).only).toEqual([]);
  });

  it('says that the channel has moved before it asks any cluster', async () => {
    const world = await beforePromotion();
    const io = testIo();
    const outputs = [];
    const cluster = (context) => {
      outputs.push(io.output());
      return world.cluster(context).client;
    };

    await run(world, PROMOTE, { io, changes: { cluster } });
    expect(outputs[0]).toContain('late is at revision 2');
  });

  it('shows both halves in a dry run, and writes nothing', async () => {
    const world = await beforePromotion();
    const { out } = await run(world, PROMOTE, { flags: ['dry-run'] });

    expect(out).toMatch(new RegExp(`late would be at revision 2.*\nprod {2}to change\n {2}apply ${WEBHOOKS}\n`));
    expect([world.writes, out.includes('pending')]).toEqual([[], false]);
  });

  it('reports its clusters in JSON, and calls only those pending that it has left', async () => {
    const world = await beforePromotion();
    world.cluster('prod').isDown = true;
    const first = JSON.parse((await run(world, PROMOTE, { flags: ['json'] })).out);
    expect(first).toMatchObject({
      pending: ['prod'],
      clusters: [{ failure: expect.stringContaining('cannot reach') }],
    });

    world.cluster('prod').isDown = false;
    const second = JSON.parse((await run(world, PROMOTE, { flags: ['json'] })).out);
    expect(second).toMatchObject({ pending: [], clusters: [{ name: 'prod', enforcing: 2 }] });
  });

  it('reads no test of the policies', async () => {
    const testedObjects = () => Promise.reject(new Error('it has read the files'));
    const { out } = await run(await beforePromotion(), PROMOTE, { changes: { testedObjects } });

    expect(out).toContain('enforcing revision 2');
  });

  it('goes on in a cluster whose Kubernetes was upgraded', async () => {
    const world = await beforePromotion();
    world.cluster('prod').kubernetes = '1.37';

    expect((await run(world, PROMOTE)).out).toContain('enforcing revision 2');
  });

  const editWebhooks = (change) => (world) => {
    const configuration = structuredClone(world.cluster('prod').objects.get(WEBHOOKS));
    world.cluster('prod').put({ ...configuration, webhooks: change(configuration.webhooks) });
  };
  const declare = (settings) => (world) => Object.assign(world.project.clusters.prod, settings);
  const HAND_WRITTEN = { name: 'own.example.com', clientConfig: { url: 'https://x/v1/clusters/prod/token/validate' } };
  const forbid = () => Promise.reject(new ClusterError('forbidden', 'forbidden'));

  it.each([
    ['is suspended', (world) => suspendCluster(world.cluster('prod').client, 'prod', world.sleep), 'it is suspended'],
    [
      'was opened by hand',
      editWebhooks((webhooks) => webhooks.map((webhook) => ({ ...webhook, failurePolicy: 'Ignore' }))),
      'was changed or deleted (webhooks[0].failurePolicy',
    ],
    ['lost its webhooks', (world) => world.cluster('prod').objects.delete(WEBHOOKS), 'its webhooks were deleted'],
    ['has a hand-written webhook', editWebhooks((webhooks) => [...webhooks, HAND_WRITTEN]), 'written by hand'],
    ['has a new setting', declare({ failClosed: false }), 'not synced (fail: closed to open)'],
    ['excludes another namespace', declare({ excludedNamespaces: ['shop'] }), 'not synced (exclude the namespace shop'],
    ['has a setting without a line', declare({ secretParams: true }), 'not synced (its settings)'],
    ['has other costs', declare({ celCosts: '1.37' }), 'not synced (its settings)'],
    ['is declared for another channel', declare({ channel: 'stable' }), 'not synced (channel: late to stable)'],
    ['does not answer', (world) => Object.assign(world.cluster('prod'), { isDown: true }), 'cannot reach it'],
    ['refuses the write', (world) => Object.assign(world.cluster('prod').client, { apply: forbid }), '--roles sync'],
  ])('leaves a cluster that %s alone, says why, and exits with 0', async (_, arrange, reason) => {
    const world = await beforePromotion();
    await arrange(world);
    const { code, out, touched } = await run(world, PROMOTE);

    expect([code, touched]).toEqual([0, []]);
    expect(out.split('\n').find((line) => line.startsWith('prod  not updated: '))).toContain(reason);
    expect(out).toContain(STEP);
  });

  it('does not take the namespaces that a stored list gains for a change', async () => {
    const world = await createWorld({ prod: { channel: 'late', excludedNamespaces: ['sandbox'] } });
    await world.sync([MAPS]);
    await world.sync([MAPS, SECRETS]);
    world.project.clusters.prod.excludedNamespaces = ['kube-system', 'kube-node-lease', 'sandbox'];

    expect((await run(world, PROMOTE)).out).toContain('prod  enforcing revision 2');
  });

  it('leaves a cluster alone whose Pods would get another image', async () => {
    const world = await createWorld({ prod: { channel: 'late', sender: true } });
    Object.assign(world.project, { store: 's3://bundles', image: 'postern:1' });
    await world.sync([MAPS]);
    await world.sync([MAPS, SECRETS]);
    expect((await run(world, PROMOTE, { flags: ['dry-run'] })).out).toContain('prod  to change');

    world.project.image = 'postern:2';
    expect(await run(world, PROMOTE)).toMatchObject({ touched: [], out: expect.stringContaining("postern's Pods") });
  });

  it('leaves a rotation unfinished', async () => {
    const world = await beforePromotion();
    world.cluster('prod').isCutOff = true;
    await world.sync([MAPS, SECRETS], { rotates: true, noPublish: true });
    world.cluster('prod').isCutOff = false;

    expect(await run(world, PROMOTE)).toMatchObject({ touched: [], out: expect.stringContaining('(its token)') });
  });

  it.each([
    ['with the offline key', { changes: { isOfflineKey: true } }],
    ['with another key', { changes: { hasPresentSignature: async () => false } }],
    ['without a context', { changes: { lacksContext: async () => true } }],
    ['after an error in postern.yaml', { updatesClusters: false }],
  ])('only moves the channel %s', async (_, options) => {
    const { code, out, touched } = await run(await beforePromotion(), PROMOTE, options);

    expect([code, touched]).toEqual([0, []]);
    expect(out).toMatch(/late is at revision 2/);
    expect(out).toContain(STEP);
  });

  it('exits with 0 if the store fails after the move', async () => {
    const world = await beforePromotion();
    world.beforeWrite = (what) => {
      if (what.startsWith('put routings/')) throw new StoreError('unavailable', 'the store does not answer');
    };

    const { code, out } = await run(world, PROMOTE);
    expect([code, out]).toEqual([0, expect.stringMatching(/not updated: the store does not answer\npending until/)]);
  });

  it('leaves a cluster whose newest webhooks are from `connect` to the user', async () => {
    const world = await beforePromotion();
    await world.connect('prod', { timeoutSeconds: 3 });

    expect(await run(world, PROMOTE)).toMatchObject({ touched: [], out: expect.not.stringContaining('not updated') });
  });
});

describe('a rollback', () => {
  async function afterBadChange() {
    const world = await createWorld({ prod: {} });
    await world.sync([MAPS]);
    await world.sync([MAPS, COPIED]);
    return world;
  }

  it.each([
    ['answers', (app) => app],
    ['is down', () => undefined],
  ])('removes a native copy, and its rule from the prefilter, if the function %s', async (_, functionAfter) => {
    const world = await afterBadChange();
    world.app = functionAfter(world.app);

    const { code, out } = await run(world, ROLLBACK);
    expect([code, world.cluster('prod').objects.has(BINDING)]).toEqual([0, false]);
    expect(out).not.toContain('postern sync');
    world.app = undefined;
    expect(await world.verdict('prod', 'ConfigMap', 'good')).toBe('admitted');
  });

  it('in an outage, deletes the native copies of all clusters before any probe, and waits for none', async () => {
    const names = Array.from({ length: 10 }, (_, index) => `c${index}`);
    const world = await createWorld(Object.fromEntries(names.map((name) => [name, {}])));
    await world.sync([MAPS]);
    await world.sync([MAPS, COPIED]);
    world.app = undefined;
    const copiesAtProbes = [];
    const cluster = (context) => {
      const { client } = world.cluster(context);
      const dryRun = (probe) => {
        copiesAtProbes.push(names.filter((name) => world.cluster(name).objects.has(BINDING)).length);
        return client.dryRun(probe);
      };
      return { ...client, dryRun };
    };
    const started = world.now();

    const { out } = await run(world, ROLLBACK, { changes: { cluster } });

    expect(new Set(copiesAtProbes)).toEqual(new Set([0]));
    expect(copiesAtProbes.length).toBeGreaterThanOrEqual(names.length);
    expect(world.now() - started).toBeLessThan(5_000);
    expect(out).toMatch(/updated, not verified: .*connection refused/);
    expect(out).not.toMatch(/failed:|not updated|stay as they are|enforcing/);
  });

  it('repeats a failing probe while this machine finds the function up', async () => {
    const world = await afterBadChange();
    world.cluster('prod').isCutOff = true;
    const started = world.now();

    await run(world, ROLLBACK);
    expect(world.now() - started).toBeGreaterThan(25_000);
  });

  it('does not call a cluster that needs nothing `not updated` in an outage', async () => {
    const world = await createWorld({ prod: { prefilter: false } });
    await world.sync([MAPS]);
    await world.sync([policy('maps', 'false')], { allowFailing: true });
    world.app = undefined;

    expect((await run(world, ROLLBACK)).out).toMatch(/prod {2}needs no change, not verified/);
  });

  it('does not say that native policies stay if only the webhooks are refused', async () => {
    const world = await afterBadChange();
    world.beforeWrite = (what) => {
      if (what.includes('WebhookConfiguration')) throw new ClusterError('forbidden', 'forbidden');
    };

    const { out } = await run(world, ROLLBACK);
    expect(out).toMatch(new RegExp(`prod {2}partly updated: .*delete ${BINDING}`, 's'));
    expect(out).not.toContain('stay as they are');
  });

  it('prints no step for a suspended cluster, and does not say that it follows the old rules', async () => {
    const world = await afterBadChange();
    await suspendCluster(world.cluster('prod').client, 'prod', world.sleep);

    const { out, touched } = await run(world, ROLLBACK);
    expect([out, touched]).toEqual([expect.stringMatching(/stays suspended.*:\n {2}prod\n$/), []]);
    expect(out).not.toMatch(/postern sync|still follows|stay as they are/);
  });

  it('prints a step that delivers no unsynced change of postern.yaml', async () => {
    const world = await afterBadChange();
    world.project.clusters.prod.failClosed = false;
    expect((await run(world, ROLLBACK)).out).toContain('until `postern sync --refresh`');

    const notes = [];
    const selected = async () => (await refreshRequest(world.fleet({ notify: (text) => notes.push(text) }))).only;
    expect([await selected(), notes]).toEqual([[], [expect.stringContaining('not synced (fail: closed to open)')]]);
    delete world.project.clusters.prod.failClosed;
    expect(await selected()).toEqual(['prod']);
  });

  it('says nothing of a cluster that is out of reach and needs nothing', async () => {
    const world = await createWorld({ prod: { prefilter: false } });
    await world.sync([MAPS]);
    await world.sync([policy('maps', 'false')], { allowFailing: true });
    world.cluster('prod').isDown = true;

    expect((await run(world, ROLLBACK)).out).not.toContain('prod');
  });

  it.each([
    ['is suspended', 0, false],
    ['was suspended', 3_600, true],
  ])('restores the deleted binding of a policy that %s: %s', async (_, seconds, isRestored) => {
    const world = await createWorld({ prod: {} });
    await world.sync([MAPS, COPIED]);
    await world.sync([MAPS, COPIED, SECRETS]);
    await suspendPolicy(world.fleet(), (await readClusters(world.store)).clusters, 'copied', 600_000);
    world.cluster('prod').objects.delete(BINDING);
    world.tick(seconds);

    expect((await run(world, ROLLBACK)).out).toContain('enforcing revision 3');
    expect(world.cluster('prod').objects.has(BINDING)).toBe(isRestored);
  });
});

it('a rollback whose delivery is overtaken advises a sync, and not a second rollback', async () => {
  const world = await createWorld({ prod: {} });
  await world.sync([MAPS]);
  await world.sync([MAPS, COPIED]);
  const { client } = world.cluster('prod');
  const overtaking = async (...args) => {
    await withLease(world.fleet(), 'rollback', async () => undefined);
    return client.get(...args);
  };

  const { out } = await run(world, ROLLBACK, { changes: { cluster: () => ({ ...client, get: overtaking }) } });

  expect(out).toMatch(/took over; see `postern status`, then run `postern sync --refresh`/);
});

describe('`sync --refresh`, the second step of the workflow,', () => {
  const selected = async (fleet, out) => (await refreshRequest(fleet, out)).only;

  it('writes the files that a rollback has left, but not those of a suspended cluster', async () => {
    const { world, join, deliverInStages, sync, ci, out, textOf } = await exportedFleet();
    await join();
    await deliverInStages([MAPS]);
    await sync([MAPS, COPIED]);
    expect((await run(world, ROLLBACK)).out).toContain('native policies stay as they are until');

    await syncFleet(ci(), await refreshRequest(ci(), out));
    expect([await textOf('native.yaml'), await selected(ci(), out)]).toEqual([
      expect.not.stringContaining('copied'),
      [],
    ]);

    await run(world, { ...ROLLBACK, to: 2 });
    expect(await selected(ci({ signer: undefined }), out)).toEqual(['prod']);
    world.project.clusters.prod.timeoutSeconds = 7;
    expect(await selected(ci(), out)).toEqual([]);
    delete world.project.clusters.prod.timeoutSeconds;
    await suspendExports(['prod'], out);
    expect(await selected(ci(), out)).toEqual([]);
    expect((await run(world, { ...ROLLBACK, to: 2 })).out).not.toContain('postern sync');
  });

  it('finishes a rollback whose policy has left a closed webhook without a prefilter', async () => {
    const world = await createWorld({ prod: { prefilter: false } });
    await world.sync([MAPS]);
    await world.sync([MAPS, SECRETS]);
    await run(world, ROLLBACK, { updatesClusters: false });
    expect(await selected(world.fleet())).toEqual(['prod']);

    await syncFleet(world.fleet(), await refreshRequest(world.fleet(), undefined));
    expect(await selected(world.fleet())).toEqual([]);
  });

  it('selects a cluster that a promotion could not reach, unless somebody has edited its webhooks', async () => {
    const world = await beforePromotion();
    await run(world, PROMOTE, { updatesClusters: false });
    expect(await selected(world.fleet())).toEqual(['prod']);

    world.cluster('prod').objects.get(WEBHOOKS).webhooks[0].failurePolicy = 'Ignore';
    expect(await selected(world.fleet())).toEqual([]);
  });

  it('finishes a rollback without the deleted binding of a suspended policy', async () => {
    const world = await createWorld({ prod: {} });
    await world.sync([MAPS, COPIED]);
    await world.sync([MAPS, COPIED, SECRETS]);
    await world.sync([MAPS, COPIED]);
    await suspendPolicy(world.fleet(), (await readClusters(world.store)).clusters, 'copied', 600_000);
    world.cluster('prod').objects.delete(BINDING);
    await run(world, ROLLBACK, { updatesClusters: false });

    const { clusters } = await syncFleet(world.fleet(), await refreshRequest(world.fleet(), undefined));

    expect(clusters.map(({ name, failure }) => failure ?? name)).toEqual(['prod']);
    expect(world.cluster('prod').objects.has(BINDING)).toBe(false);
  });

  it('finishes a promotion, and leaves a running canary alone', async () => {
    const world = await beforePromotion();
    await run(world, PROMOTE, { updatesClusters: false });
    await world.publish([MAPS], { candidate: { clusters: ['dev'] } });
    world.writes.length = 0;

    await syncFleet(world.fleet(), await refreshRequest(world.fleet(), undefined));

    expect(await world.verdict('prod', 'Secret', 'bad')).toBe('denied');
    expect(world.writes.filter((write) => write.includes('channels/'))).toEqual([]);
  });

  it('does not deliver what was only published', async () => {
    const world = await beforePromotion();
    await world.publish([MAPS, SECRETS], { channel: 'late' });

    expect(await selected(world.fleet())).toEqual([]);
  });
});

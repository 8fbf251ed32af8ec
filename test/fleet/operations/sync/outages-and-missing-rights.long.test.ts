/** What a sync does in an outage, in two stages, without a right, and in somebody else's folder. */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { syncReport } from '#apps/cli/fleet/sync-report.ts';
import { ClusterError } from '#cluster-client';
import { diagnose, fleetStatus, verifyStore } from '#fleet/operations';
import { secretField } from '#fleet/operations/objects/token-secret.ts';
import { parseProbeReport, probeWarnings } from '#runtime/admission';
import { readSigningKey, signedStore } from '#runtime/bundle';
import { sendProbe, sendStatus } from '#sender/send-probe.ts';
import { testIo } from '../../../support/fake-io.ts';
import { exception, NATIVE, NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';
import { exportedFleet, suspendExports } from '../exported-fleet.ts';

let fleet: Awaited<ReturnType<typeof exportedFleet>>;
beforeEach(async () => {
  // So the first sync of a cluster waits for nothing but its facts.
  fleet = await exportedFleet({ prod: { failClosed: false } });
  await fleet.join();
});

const MAPS = policy('maps');
const WITH_FACTS = policy('frozen', 'namespaceObject != null', { resources: ['secrets'] });
const urgent = (namespaces = ['default']) =>
  exception('urgent', { policies: ['maps'], namespaces, expires: '2099-01-01' });

describe.each([
  ['sync', async (manifests) => (await fleet.world.sync(manifests)).clusters[0]],
  ['sync --out', (manifests) => fleet.sync(manifests).finally(fleet.apply)],
])('in an outage, %s', (command, sync) => {
  const enforce = async (manifests) => {
    fleet.declare({ prefilter: true, facts: 'snapshot' });
    await sync(manifests);
    await fleet.report();
    fleet.world.app = undefined;
    fleet.world.tick(600);
  };

  it.each([
    ['an exception', [MAPS], [MAPS, urgent()]],
    ['an exception beside facts that have grown stale', [MAPS, WITH_FACTS], [MAPS, WITH_FACTS, urgent()]],
    ['a fix', [MAPS], [policy('maps', "object.metadata.name != 'worse'")]],
  ])('delivers %s', async (_, before, after) => {
    await enforce(before);
    expect(await fleet.verdicts()).toEqual(['admitted', 'refused']);
    expect((await sync(after)).failure).toContain('delivered without a probe');
    expect(await fleet.verdicts()).toEqual(['admitted', 'admitted']);
  });

  it.each([
    ['delivered', {}, 'gains Exception urgent', '1 changed, 1 failed (1 delivered without a probe)\n'],
    ['held back', { url: 'https://other.test' }, 'is to gain Exception urgent', '0 changed, 1 failed\n'],
  ])('reports an exception that was %s', async (_, settings, line, summary) => {
    await enforce([MAPS]);
    Object.assign(fleet.world.project, settings);
    const result = {
      clusters: [await sync([MAPS, urgent()])],
      moves: [],
      exceptions: [],
      undeclared: [],
      warnings: [],
    };
    const text = syncReport(result, 'text', false, testIo());
    expect(text).toContain(line);
    expect(text).toContain(summary);
  });

  it.each([
    ['another address', () => Object.assign(fleet.world.project, { url: 'https://other.test' }), 'address: '],
    ['another certificate', () => Object.assign(fleet.world, { certificate: 'other' }), 'certificate: '],
    ['another token', () => fleet.join({ rotates: true }), 'the new `credentials`'],
    ['failClosed', () => fleet.declare({ failClosed: true, failClosedWithoutProof: true }), 'fail: open to closed'],
  ])('delivers nothing together with %s, and names it', async (_, change, cause) => {
    await enforce([MAPS]);
    await change();
    expect((await sync([MAPS, urgent()])).failure).toContain(`revert what needs a probe: ${cause}`);
    expect(await fleet.verdicts()).toEqual(['admitted', 'refused']);
  });

  it('delivers an exception once a rotation is reverted, and can rotate again later', async () => {
    await enforce([MAPS]);
    const { credentials } = fleet.world.project.clusters.prod;
    await fleet.join({ rotates: true });
    await sync([MAPS, urgent()]);
    fleet.declare({ credentials });
    expect((await sync([MAPS, urgent()])).failure).toContain('delivered without a probe');
    expect(await fleet.verdicts()).toEqual(['admitted', 'admitted']);
    fleet.world.app = fleet.start();
    await fleet.join();
    expect((await sync([MAPS])).failure).toBeUndefined();
    expect(await fleet.verdicts()).toEqual(['admitted', 'denied']);
  });

  it('keeps a native policy that the function would have to take over', async () => {
    await enforce([policy('maps', NOT_BAD, NATIVE)]);
    await sync([MAPS, urgent()]);
    expect(fleet.prod.objects.has('ValidatingAdmissionPolicyBinding maps')).toBe(true);
  });

  it('keeps webhooks that still work, when the function only cannot read the store', async () => {
    await enforce([MAPS]);
    const { world } = fleet;
    let isCutOff = false;
    const get = (...args) => (isCutOff ? Promise.reject(new Error('denied')) : world.store.get(...args));
    world.app = world.startFunction({ store: { ...world.store, get } });
    expect(await fleet.verdicts()).toEqual(['admitted', 'denied']);
    isCutOff = true;
    expect((await sync([MAPS, urgent()])).failure).toContain(command === 'sync' ? 'left as they are' : 'no file');
  });
});

it('in an outage, status and doctor do not go by a report from before the urgent exception', async () => {
  fleet.declare({ prefilter: true });
  await fleet.sync([MAPS]);
  await fleet.deliver();
  fleet.world.app = undefined;
  await fleet.sync([MAPS, urgent()]);
  await fleet.apply();
  const { state, outage } = await fleet.status();
  expect([state, outage.isAssumed, outage.outdated]).toEqual(['failing', true, undefined]);
  const ci = fleet.ci();
  const { clusters } = await diagnose({ ...ci, project: { ...ci.project, url: 'http://127.0.0.1' } });
  expect(clusters[0].findings[0].message).toMatch(/^failing: .* does not answer/);
});

it('a recent probe stops counting when the sender reports that it can no longer probe', async () => {
  await fleet.sync([MAPS]);
  await fleet.deliver();
  const signer = await readSigningKey(secretField(fleet.secret('postern-facts-key'), 'signing-key.pem'));
  const store = signedStore(fleet.world.bucket, { trusted: fleet.world.project.publicKeys, signer });
  const sender = fleet.world.fleet({ signer, store, now: () => [fleet.world.tick(0.001), fleet.world.now()][1] });
  await sendProbe(sender, 'prod', undefined, { probe: 'the watch keeps failing' });
  expect((await fleet.status()).state).toBe('enforcing');
  fleet.world.tick();
  await sendStatus(sender, 'prod', { probe: 'the API server answered 401' });
  expect(await fleet.status()).toMatchObject({ state: 'not verified', reason: expect.stringContaining('401') });
});

it('in a project with a branch, the fix is an action of the workflow', async () => {
  await fleet.sync([MAPS]);
  fleet.world.project.branch = 'manifests';
  expect((await fleetStatus(fleet.ci(), true)).fix).toBe('start the workflow with the action `sync`');
});

it('a suspension lasts through an outage, and sync and status say so', async () => {
  fleet.declare({ prefilter: true });
  await fleet.sync([MAPS]);
  await fleet.deliver();
  fleet.world.app = undefined;
  expect((await fleet.status()).suspended).toBeUndefined();
  await suspendExports(['prod'], fleet.out);
  expect((await fleet.sync([MAPS])).failure).toContain('It stays suspended until');
  await fleet.apply();
  const { suspended, outage } = await fleet.status();
  expect([suspended, outage, await fleet.verdicts()]).toEqual([true, undefined, ['admitted', 'admitted']]);
  fleet.world.app = fleet.start();
  await fleet.sync([MAPS]);
  await fleet.deliver();
  expect((await fleet.status()).state).toBe('enforcing');
});

describe('a change in two stages', () => {
  it.each([
    ['a first look-up', () => [MAPS, WITH_FACTS], 'lacks facts'],
    ['failClosed', () => [fleet.declare({ failClosed: true }), [MAPS]][1], 'until a probe has passed'],
  ])('is no failure in the plan or the sync, and the next sync finishes it: %s', async (_, change, reason) => {
    await fleet.sync([MAPS]);
    const manifests = change();
    const [plan, done] = [
      await fleet.sync(manifests, { isDryRun: true }, { signer: undefined }),
      await fleet.sync(manifests),
    ];
    expect(plan).toEqual(done);
    expect([done.failure, done.waiting, await fleet.textOf('WAITING')]).toEqual([
      undefined,
      expect.stringContaining(reason),
      expect.stringContaining(reason),
    ]);
    await fleet.deliver();
    expect((await fleet.status()).state).toBe('pending');
    expect((await fleet.sync(manifests, { noPublish: true })).waiting).toBeUndefined();
    await fleet.deliver();
    expect([(await fleet.status()).state, await fleet.textOf('WAITING')]).toEqual(['enforcing', undefined]);
  });

  it.each([
    ['is that of another cluster', { cluster: 'dev' }],
    ['lacks facts', { facts: 'no snapshot' }],
  ])('does not fail closed after a probe that %s', async (_, changes) => {
    await fleet.sync([MAPS]);
    await fleet.apply();
    const { dryRun } = fleet.prod.client;
    const reporting = (more) => async (probe) => {
      const result = await dryRun(probe);
      return { ...result, text: probeWarnings({ ...parseProbeReport(result.text), ...more }).join('\n') };
    };
    fleet.declare({ failClosed: true });
    fleet.prod.client.dryRun = reporting(changes);
    await fleet.report();
    expect((await fleet.sync([MAPS])).waiting).toContain('until a probe has passed');
    fleet.prod.client.dryRun = reporting({});
    await fleet.report();
    expect((await fleet.sync([MAPS])).waiting).toBeUndefined();
  });

  it('that nothing can finish fails in the plan too', async () => {
    fleet.declare({ failClosed: true, sender: false });
    expect((await fleet.sync([MAPS], { isDryRun: true })).failure).toContain('set `sender: true`');
  });

  it('is ended by withdrawing the look-up, also if the first files had it', async () => {
    await fleet.sync([MAPS, WITH_FACTS]);
    const { failure, waiting } = await fleet.sync([MAPS]);
    expect([failure, waiting]).toEqual([undefined, undefined]);
    expect((await verifyStore(fleet.ci())).filter(({ result }) => result !== 'ok')).toEqual([]);
  });
});

it('a silent sender does not take a cluster back to the version that it joined with', async () => {
  await fleet.sync([MAPS]);
  fleet.prod.kubernetes = '1.37';
  await fleet.deliver();
  fleet.world.tick(600);
  await fleet.sync([MAPS]);
  expect((await fleet.document()).kubernetes).toBe('1.37');
});

it.each(['get', 'checkRights'])(
  'a sync that lacks a right to %s publishes nothing, and names --roles',
  async (call) => {
    const { world, prod } = fleet;
    await world.sync([MAPS]);
    prod.client[call] = () => Promise.reject(new ClusterError('forbidden', 'forbidden'));
    const count = world.writes.length;
    expect(await world.sync([MAPS, urgent()])).toMatchObject({
      withheld: expect.stringContaining('--roles'),
      clusters: [{ failure: expect.stringContaining('--roles') }],
    });
    expect(world.writes.slice(count)).toEqual([]);
  },
);

it('status takes a function for up although its front end answers /healthz with 404', async () => {
  await fleet.sync([MAPS]);
  await fleet.deliver();
  const { call } = fleet.ci();
  const behindFront = fleet.ci({
    call: async (path, options) => (path === '/healthz' ? { status: 404, text: '' } : call(path, options)),
  });
  expect((await fleetStatus(behindFront, true)).healthy).toBe(true);
});

it('status names a new exception although another binding has changed too', async () => {
  const owned = (validationActions) =>
    policy('owned', "object.metadata.name != 'other'", { binding: { validationActions } });
  const old = exception('old', { policies: ['maps', 'owned'], namespaces: ['legacy'], expires: '2099-01-01' });
  fleet.declare({ prefilter: true });
  await fleet.sync([MAPS, owned(['Deny']), old]);
  await fleet.world.publish([MAPS, owned(['Warn']), old, urgent()]);
  await fleet.deliver();
  expect((await fleet.status()).outage.outdated).toMatchObject({ newExceptions: ['urgent'], endedExceptions: [] });
});

describe('the folder of an export', () => {
  const MANIFEST = 'apiVersion: v1\nkind: ConfigMap\n';
  const write = async (files) => {
    for (const [name, text] of Object.entries(files)) {
      await mkdir(dirname(join(fleet.out, name)), { recursive: true });
      await writeFile(join(fleet.out, name), text);
    }
  };

  it.each([
    ['has a manifest', { 'prod/apps.yaml': MANIFEST }, 'would hide it'],
    ['has one in a subfolder', { 'prod/apps/web/a.JSON': '{"kind": "Pod"}' }, 'would hide it'],
    ['has a kustomization of another spelling', { 'prod/kustomization.yml': 'resources: []' }, 'would hide it'],
    [
      'is below the folder of `flux bootstrap`',
      { '../flux-system/gotk-sync.yaml': MANIFEST },
      'Flux applies everything below',
    ],
    ['is beside a manifest', { 'apps.yaml': MANIFEST }, 'what applies it'],
  ])('is refused if it %s', async (_, files, reason) => {
    await write(files);
    for (const isDryRun of [true, false]) expect((await fleet.sync([MAPS], { isDryRun })).failure).toContain(reason);
    expect(await fleet.textOf('kustomization.yaml')).toBeUndefined();
  });

  it.each([
    ['has notes and values', { 'prod/README.md': 'kind: notes', 'prod/values.yaml': 'token: x' }],
    [
      'is below a kustomization that does not name it',
      { '../flux-system/gotk-sync.yaml': MANIFEST, '../kustomization.yaml': '' },
    ],
  ])('is taken if it %s', async (_, files) => {
    await write(files);
    expect((await fleet.sync([MAPS])).failure).toBeUndefined();
  });

  it('that postern has written before gets a warning', async () => {
    await fleet.sync([MAPS]);
    await write({ 'prod/apps.yaml': MANIFEST });
    expect(await fleet.sync([MAPS])).toMatchObject({ actions: [], diagnostics: [{ code: 'hidden-manifest' }] });
  });
});

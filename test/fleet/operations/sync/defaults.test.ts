/** When a cluster gets the defaults of `failClosed`, `prefilter` and `mutateFirst`, and what the user is told. */
import { expect, it } from 'vitest';
import { writeConnectionFiles } from '#apps/cli/connect/write-files.ts';
import { connectCluster, diagnose, openDenials, readCluster, rotateToken } from '#fleet/operations';
import { saveCluster } from '#fleet/operations/deliver/record.ts';
import { connectionOf } from '#fleet/operations/documents/connection.ts';
import { without } from '#fleet/operations/without.ts';
import { testIo } from '../../../support/fake-io.ts';
import { mutation, policy } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';
import { createWorld, fileOf } from '../world.ts';

const OFF = { failClosed: false, prefilter: false, mutateFirst: false };
const RULES = [policy('p')];

const codesOf = ({ diagnostics }) => diagnostics.map(({ code }) => code);

/** Returns the verdicts for a compliant object and a violator while the function is down. */
async function inOutage(world) {
  const { app } = world;
  world.app = undefined;
  const verdicts = await Promise.all(['good', 'bad'].map((name) => world.verdict('prod', 'ConfigMap', name)));
  world.app = app;
  return verdicts;
}

/** A cluster whose webhooks and document are from a time when all three settings were off by default. */
async function worldWithoutDefaults() {
  const world = await createWorld({ prod: OFF });
  await world.sync(RULES);

  const before = await readCluster(world.store, 'prod');
  const { record, ...settings } = without(connectionOf('prod', before), 'failClosed');
  const connection = { ...settings, record: without(record, 'hasDefaults') };
  await saveCluster(world.fleet(), 'prod', before, { ...before, connection });
  world.project.clusters.prod = {};
  return world;
}

async function syncProd(world, rules = RULES, more = {}) {
  return (await world.sync(rules, more)).clusters[0];
}

it.each([
  ['nothing', {}, ['admitted', 'refused']],
  ['`prefilter: false`', { prefilter: false }, ['refused', 'refused']],
  ['`failClosed: false`', { failClosed: false }, ['admitted', 'refused']],
  ['both off', OFF, ['admitted', 'admitted']],
])('a new cluster with %s has this fail mode, and no notice', async (_, prod, expected) => {
  const world = await createWorld({ prod });

  expect(codesOf(await syncProd(world))).not.toContain('new-defaults');
  expect(await inOutage(world)).toEqual(expected);
});

it('an outage refuses what needs a patch, unless the cluster has `failClosed: false`', async () => {
  const world = await createWorld({ prod: {} });
  await world.sync([mutation('m')]);
  expect(await inOutage(world)).toEqual(['refused', 'refused']);

  world.project.clusters.prod = { failClosed: false };
  await world.sync([mutation('m')]);
  expect(await inOutage(world)).toEqual(['admitted', 'admitted']);
});

it('a plain sync switches an existing cluster, and says so once', async () => {
  const world = await worldWithoutDefaults();

  const notice = (await syncProd(world)).diagnostics.find(({ code }) => code === 'new-defaults');

  expect(notice.help).toContain('clusterDefaults: {failClosed: false, prefilter: false, mutateFirst: false}');
  expect(await inOutage(world)).toEqual(['admitted', 'refused']);
  expect(codesOf(await syncProd(world))).toEqual([]);
});

it.each([
  ['--no-publish', { noPublish: true }],
  ['--rotate', { rotates: true }],
])('a sync with %s does not start the switch, but obeys a written setting', async (_, flags) => {
  const world = await worldWithoutDefaults();

  expect(codesOf(await syncProd(world, RULES, flags))).toEqual([]);
  expect(await inOutage(world)).toEqual(['admitted', 'admitted']);

  world.project.clusters.prod = { failClosed: true };
  await world.sync(RULES, flags);
  expect(await inOutage(world)).toEqual(['refused', 'refused']);
});

it('a sync with --no-publish keeps the defaults that a plain one has given', async () => {
  const world = await worldWithoutDefaults();
  await world.sync(RULES);

  await world.sync(RULES, { noPublish: true });

  expect(await inOutage(world)).toEqual(['admitted', 'refused']);
});

it('a sync that meets an outage delivers its policies, and postpones the switch', async () => {
  const world = await worldWithoutDefaults();
  const rules = [...RULES, policy('q', 'true', { resources: ['secrets'] })];
  const { app } = world;
  world.app = undefined;

  expect(codesOf(await syncProd(world, rules))).toContain('defaults-postponed');
  expect(JSON.stringify([...world.cluster('prod').objects.values()])).toContain('secrets');
  expect(await inOutage(world)).toEqual(['admitted', 'admitted']);

  world.app = app;
  await world.sync(rules, { noPublish: true });
  expect(await inOutage(world)).toEqual(['admitted', 'admitted']);
  expect(codesOf(await syncProd(world, rules))).toContain('new-defaults');
  expect(await inOutage(world)).toEqual(['admitted', 'refused']);
});

it('an export that nothing probes says what an outage still admits, and does not fail', async () => {
  const fleet = await exportedFleet({ prod: { sender: false } });

  const result = await fleet.sync(RULES);

  expect([result.failure, codesOf(result)]).toEqual([undefined, ['waits-for-probe']]);
  expect(await fleet.textOf('webhooks.yaml')).toContain('postern/prefilter');
  expect((await fleet.status()).outageWarnings).toMatchObject([{ code: 'waits-for-probe' }]);
});

it('a cluster that fails open by choice is told so whenever it gains a Deny binding', async () => {
  const world = await createWorld({ prod: OFF });
  await world.sync(RULES);

  expect(codesOf(await syncProd(world))).toEqual([]);
  expect(codesOf(await syncProd(world, [...RULES, policy('q')]))).toEqual(['open-denial']);
});

it('`connect` fails closed without a prefilter, and remembers `--fail-open`', async () => {
  const world = await createWorld();
  await world.publish(RULES);

  await world.connect('prod');
  expect(await inOutage(world)).toEqual(['refused', 'refused']);
  expect(await openDenials(world.fleet(), await world.publish([...RULES, policy('q')]))).toEqual([]);

  await world.connect('prod', { failClosed: false });
  await world.connect('prod');
  expect(await inOutage(world)).toEqual(['admitted', 'admitted']);
  expect(await openDenials(world.fleet(), await world.publish([...RULES, policy('r')]))).toEqual(['prod']);
});

it('`rotate` keeps the mode of a cluster from before the defaults, and `connect` closes it', async () => {
  const world = await worldWithoutDefaults();
  world.project.clusters = {};

  world.cluster('prod').put(...fileOf(await rotateToken(world.fleet(), 'prod', {})));
  expect(await inOutage(world)).toEqual(['admitted', 'admitted']);

  const connected = await connectCluster(world.fleet(), 'prod', {});
  world.cluster('prod').put(...fileOf(connected));
  expect(codesOf(connected.plan)).toContain('new-defaults');
  expect(await inOutage(world)).toEqual(['refused', 'refused']);
});

it('`connect --fail-open` gives such a cluster no other default', async () => {
  const world = await worldWithoutDefaults();
  world.project.clusters = {};

  const { plan } = await connectCluster(world.fleet(), 'prod', { failClosed: false });

  expect([plan.connection.failClosed, plan.connection.mutateFirst]).toEqual([false, undefined]);
});

it('after a publish from Warn to Deny, `doctor` fails because an outage admits violators until the next `connect`', async () => {
  const world = await createWorld();
  // Without TLS, the checks of the function open no connection.
  world.project.url = 'http://127.0.0.1';
  const failures = async () =>
    (await diagnose(world.fleet(), 'prod')).clusters[0].findings.filter(({ result }) => result === 'failed');
  await world.publish([policy('p', undefined, { binding: { validationActions: ['Warn'] } })]);
  await world.connect('prod');

  await world.publish(RULES);
  expect(await failures()).toMatchObject([{ message: expect.stringMatching(/violators of p.*postern connect prod/) }]);

  await world.connect('prod');
  expect([await failures(), await inOutage(world)]).toEqual([[], ['refused', 'refused']]);
});

it('`connect --fail-open` writes its file in an outage, also during a rotation', async () => {
  const world = await createWorld();
  await world.publish(RULES);
  await world.connect('prod');
  await rotateToken(world.fleet(), 'prod', {});
  world.app = undefined;
  const io = testIo();

  const prepared = await connectCluster(world.fleet(), 'prod', { failClosed: false });

  expect(await writeConnectionFiles(prepared, world.project, '-', io)).toBe(3);
  expect(io.output()).toContain('kind: ValidatingWebhookConfiguration');
});

/** A sync does not close a cluster on facts that nobody renews. */
import { describe, expect, it } from 'vitest';
import { diagnose, suspendCluster } from '#fleet/operations';
import { sendFacts } from '#fleet/operations/facts/send.ts';
import { inEnv, NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const reading = (more, expression = "namespaceObject.metadata.name != 'frozen'") => policy('frozen', expression, more);
const WARNING = reading({ binding: { validationActions: ['Warn'] } });
const STOPS = /in prod, frozen would refuse compliant requests from 5 minutes.*`facts: snapshot`.*facts watch prod/;

/** By default its project has neither live facts nor an image. Without TLS, `doctor` opens no connection. */
async function worldWith(settings = {}, project = {}) {
  const world = await createWorld({ prod: settings });
  Object.assign(world.project, { sealingKey: undefined, url: 'http://127.0.0.1' }, project);
  return world;
}
const senderWarning = ({ diagnostics }) => diagnostics.find(({ code }) => code === 'no-sender')?.message;
const watch = (world) => sendFacts(world.fleet(), 'prod', undefined, { delayMs: 1_000 });

it.each([
  ['a new cluster', undefined],
  ['a cluster that has needed no facts', [policy('maps')]],
  ['a cluster whose policy has only warned', [WARNING]],
])('a plan and a sync stop for %s before any write', async (_, earlier) => {
  const world = await worldWith();
  if (earlier) await world.sync(earlier);
  world.writes.length = 0;

  for (const isDryRun of [true, false]) await expect(world.sync([reading()], { isDryRun })).rejects.toThrow(STOPS);
  expect(world.writes).toEqual([]);
});

it('a sync stops for a cluster that would lose its live facts', async () => {
  const world = await createWorld({ prod: {} });
  await world.sync([reading()]);
  world.project.sealingKey = undefined;

  await expect(world.sync([reading()])).rejects.toThrow(STOPS);
});

it.each([
  ['the user has chosen snapshots', reading(), { facts: 'snapshot' }, {}, true],
  ['the sync installs a sender', reading(), {}, { image: 'postern:1', store: 's3://bucket' }, false],
  ['the cluster fails open', reading(), { failClosed: false }, {}, false],
  ['the binding only warns', WARNING, {}, {}, false],
  ['the policy may be skipped', reading({ spec: { failurePolicy: 'Ignore' } }), {}, {}, false],
  ['the webhook matches the selector', reading(inEnv('prod'), NOT_BAD), {}, {}, false],
])('a sync goes on if %s', async (_, manifests, settings, project, willRefuse) => {
  const world = await worldWith(settings, project);

  const { clusters } = await world.sync([manifests], { isDryRun: true });

  expect(/from 5 minutes .* refused by frozen/.test(senderWarning(clusters[0]) ?? '')).toBe(willRefuse);
});

it('a sync goes on if a sender of the user uploads', async () => {
  const world = await worldWith();
  await world.sync([WARNING]);
  await watch(world);

  await expect(world.sync([reading()])).resolves.toBeDefined();
});

it('a cluster that refuses already gets other changes, with the warning', async () => {
  const world = await worldWith();
  await world.sync([reading()], { allowFailing: true });

  const { clusters } = await world.sync([reading(), policy('maps')]);

  expect(senderWarning(clusters[0])).toContain('refused by frozen');
});

describe('a sync that publishes nothing', () => {
  const syncPending = async (arrange, flags) => {
    const world = await worldWith();
    await world.sync([policy('maps')]);
    await world.publish([reading()]);
    await arrange?.(world);
    return { world, ...(await world.sync([], { noPublish: true, ...flags })) };
  };
  const suspend = (world) => suspendCluster(world.cluster('prod').client, 'prod', world.sleep);

  it('leaves the cluster alone, which still admits compliant requests later', async () => {
    const { world, clusters } = await syncPending();
    world.tick(600);

    expect(clusters).toMatchObject([{ actions: [], failure: expect.stringMatching(/left alone.*no sender renews/) }]);
    expect(await world.verdict('prod', 'ConfigMap', 'good')).toBe('admitted');
  });

  it.each([
    ['in an outage', (world) => Object.assign(world, { app: undefined })],
    ['when it ends a suspension', suspend],
  ])('only warns %s', async (_, arrange) => {
    const { clusters, warnings } = await syncPending(arrange);

    expect(clusters[0].failure ?? '').not.toContain('left alone');
    expect(warnings).toContainEqual(expect.stringMatching(STOPS));
  });

  it('goes on with --allow-failing', async () => {
    expect((await syncPending(undefined, { allowFailing: true })).clusters).toMatchObject([{ enforcing: 2 }]);
  });
});

it('`connect` says when refusals begin', async () => {
  const world = await worldWith();
  await world.publish([reading()]);

  expect(senderWarning((await world.connect('edge')).plan)).toContain('from 5 minutes after the last upload');
});

it('`doctor` fails until a sender renews the facts', async () => {
  const world = await worldWith({ facts: 'snapshot' });
  await world.sync([reading()]);
  const failures = async () =>
    (await diagnose(world.fleet())).clusters[0].findings.filter(({ result }) => result === 'failed');

  expect(await failures()).toMatchObject([{ check: 'snapshot', message: expect.stringContaining('facts watch prod') }]);
  await watch(world);
  expect(await failures()).toEqual([]);
});

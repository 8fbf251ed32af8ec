/** What only the passing of time causes: exceptions that end, and clusters that get newer than the release. */
import { describe, expect, it } from 'vitest';
import { syncReport } from '#apps/cli/fleet/sync-report.ts';
import { diagnose, refreshRequest, syncFleet } from '#fleet/operations';
import { suspendCluster } from '#fleet/operations/objects/suspend.ts';
import { describeEndings } from '#fleet/operations/rollout/time-warnings.ts';
import { exception, NATIVE, NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';
import { exportedFleet, suspendExports } from '../exported-fleet.ts';
import { NO_ACCESS } from '../fake-cluster.ts';
import { createWorld } from '../world.ts';

const DAY_SECONDS = 86_400;
/** The clock of a world starts on the first of that month. */
const AGENT = exception('agent', { policies: ['maps'], namespaces: ['legacy'], expires: '2027-01-20' });
const MANIFESTS = [policy('maps'), AGENT];

async function refresh(fleet, out) {
  const { clusters } = await syncFleet(fleet, await refreshRequest(fleet, out));
  return clusters.map(({ name, failure }) => failure ?? name);
}

async function syncedWorld(manifests = MANIFESTS, prefilter = true) {
  const world = await createWorld({ dev: {}, prod: {} });
  world.project.prefilter = prefilter;
  await world.sync(manifests);
  return world;
}

it('from two weeks before an exception ends, doctor and the plan name it and its owner', async () => {
  const world = await syncedWorld();
  const warnings = async () => ({
    doctor: (await diagnose(world.fleet())).exceptions,
    plan:
      syncReport(await world.sync(MANIFESTS, { isDryRun: true }), 'text', true, { now: world.now }).match(
        /(?<=warning: ).*/g,
      ) ?? [],
  });
  expect(await warnings()).toEqual({ doctor: [], plan: [] });

  world.tick(7 * DAY_SECONDS);

  const message = 'agent of team-shop in stable ends at 2027-01-21 00:00 UTC';
  expect(await warnings()).toEqual({
    doctor: [{ check: 'exception', result: 'ok', warning: true, message }],
    plan: [`exception ${message}`],
  });
});

it('an exception that only a canary has is named too', async () => {
  const world = await syncedWorld([policy('maps')]);
  await world.publish(MANIFESTS, { candidate: { clusters: ['dev'] } });
  world.tick(7 * DAY_SECONDS);

  expect((await diagnose(world.fleet())).exceptions).toMatchObject([{ message: expect.stringContaining('agent') }]);
});

it.each([
  ['1.38', false],
  ['1.99', true],
])('for Kubernetes %s, a warning of a newer version in doctor and the plan is %s', async (kubernetes, isWarned) => {
  const fleet = await exportedFleet({ prod: { kubernetes } });

  const { diagnostics } = await fleet.sync(MANIFESTS);
  const [{ findings }] = (await diagnose(fleet.ci(), 'prod')).clusters;

  for (const list of [diagnostics, findings])
    expect(list.some(({ message }) => message.includes('newer than this release'))).toBe(isWarned);
});

describe('a refresh', () => {
  it('after an exception has expired, makes an outage refuse its workload, once, and publishes nothing', async () => {
    const world = await syncedWorld([policy('maps'), { ...AGENT, spec: { ...AGENT.spec, clusters: ['prod'] } }]);
    expect(await refresh(world.fleet())).toEqual([]);

    world.tick(30 * DAY_SECONDS);
    world.writes.length = 0;
    expect(await refresh(world.fleet())).toEqual(['prod']);
    expect(await refresh(world.fleet())).toEqual([]);

    world.app = undefined;
    expect(await world.verdict('prod', 'ConfigMap', 'bad', 'legacy')).toBe('refused');
    expect(world.writes.filter((write) => /channels|bundles|dev/.test(write))).toEqual([]);
  });

  it('after a rollback has taken an exception back, makes an outage refuse its workload', async () => {
    const world = await syncedWorld([policy('maps')]);
    await world.sync(MANIFESTS);
    await world.move({ kind: 'rollback' });

    expect(await refresh(world.fleet())).toEqual(['dev', 'prod']);
    expect(await refresh(world.fleet())).toEqual([]);

    world.app = undefined;
    expect(await world.verdict('prod', 'ConfigMap', 'bad', 'legacy')).toBe('refused');
  });

  it('without a prefilter, takes an expired exception out of the native copy', async () => {
    const world = await syncedWorld([policy('maps', NOT_BAD, NATIVE), AGENT], false);
    const installed = () => JSON.stringify([...world.cluster('prod').objects.values()]);
    expect(installed()).toContain('legacy');

    world.tick(30 * DAY_SECONDS);
    await refresh(world.fleet());

    expect(installed()).not.toContain('legacy');
  });

  it('leaves a suspended cluster suspended', async () => {
    const world = await syncedWorld();
    await suspendCluster(world.cluster('prod').client, 'prod', world.sleep);
    world.tick(30 * DAY_SECONDS);

    expect(await refresh(world.fleet())).toEqual(['dev']);
    expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('admitted');
  });

  it('goes on when one cluster does not answer', async () => {
    const world = await syncedWorld();
    world.tick(30 * DAY_SECONDS);

    const cluster = (name) => (name === 'dev' ? NO_ACCESS : world.cluster(name).client);
    expect(await refresh(world.fleet({ cluster }))).toEqual(['prod']);
  });

  it('of exported files leaves those of a suspended and of an undeclared cluster as they are', async () => {
    const settings = { kubernetes: '1.36', prefilter: true, failClosedWithoutProof: true };
    const { world, ci, out, sync, textOf } = await exportedFleet({ dev: settings, old: settings, prod: settings });
    await sync(MANIFESTS);
    await suspendExports(['dev'], out);
    delete world.project.clusters.old;
    const others = () => Promise.all(['../dev/webhooks.yaml', '../old/webhooks.yaml'].map(textOf));
    const before = await others();
    expect(await textOf('webhooks.yaml')).toContain('legacy');

    world.tick(30 * DAY_SECONDS);
    expect(await refresh(ci(), out)).toEqual(['prod']);

    expect(await textOf('webhooks.yaml')).not.toContain('legacy');
    expect(await others()).toEqual(before);
  });

  it('finishes the change of a cluster that has waited for its sender', async () => {
    const fleet = await exportedFleet();
    await fleet.join();
    await fleet.sync([policy('maps', 'namespaceObject != null')]);
    await fleet.deliver();

    expect(await refresh(fleet.ci(), fleet.out)).toEqual(['prod']);
    expect(await fleet.textOf('webhooks.yaml')).toContain('configmaps');
  });
});

it('reminds once of an exception that several channels have, with a date that a person reads', () => {
  const exception = { name: 'node-agent', owner: 'team-a', expires: '2027-01-13T00:00:00Z' };
  const inChannels = ['dev', 'staging', 'stable'].map((channel) => ({ ...exception, channel }));
  const earlier = { ...exception, channel: 'old', expires: '2027-01-01T09:30:00Z' };

  expect(describeEndings([...inChannels, earlier], Date.parse('2027-01-08T00:00:00Z'))).toEqual([
    'node-agent of team-a in dev, staging, stable ends at 2027-01-13 00:00 UTC',
    'node-agent of team-a in old ended at 2027-01-01 09:30 UTC',
  ]);
});

/** `status` and `doctor` fail if an outage would admit violators only because the webhooks are out of date. */
import { expect, it } from 'vitest';
import { diagnose, fleetStatus } from '#fleet/operations';
import { exception, NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const DENYING = policy('maps');
const WARNING = policy('maps', NOT_BAD, { binding: { validationActions: ['Warn'] } });
/** It expires a day after the start of the world. */
const EXCEPTION = exception('legacy', { policies: ['maps'], namespaces: ['default'], expires: '2027-01-02T00:00:00Z' });
const HOUR = 3_600;

async function check(world) {
  const { healthy, clusters, fix } = await fleetStatus(world.fleet(), true);
  const { findings } = (await diagnose(world.fleet(), 'prod')).clusters[0];
  const doctor = findings.find((finding) => finding.check === 'probe').result;
  return { healthy, doctor, fix, ...clusters[0] };
}

it.each([
  ['a sync', { prod: {} }, (world, manifests) => world.sync(manifests), 'run `postern sync --no-publish`'],
  ['`connect`', {}, (world) => world.connect('prod'), 'run `postern connect prod`, and apply the file that it writes'],
])(
  'after a publish from Warn to Deny, both fail for a cluster of %s, until its step',
  async (_, declared, deliver, fix) => {
    const world = await createWorld(declared);
    await world.publish([WARNING]);
    await deliver(world, [WARNING]);
    await world.publish([DENYING]);

    expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('denied');
    expect(await check(world)).toMatchObject({
      healthy: false,
      doctor: 'failed',
      state: 'pending',
      reason: `its webhooks are out of date, so an outage would admit violators of maps: ${fix}`,
    });

    await deliver(world, [DENYING]);
    world.tick();
    expect(await check(world)).toMatchObject({ healthy: true, doctor: 'ok' });
  },
);

it.each([
  ['has just expired', 25 * HOUR, [DENYING, EXCEPTION], true],
  ['expired more than a day ago', 49 * HOUR, [DENYING, EXCEPTION], false],
  ['was deleted', HOUR, [DENYING], false],
  ['was narrowed', HOUR, [DENYING, { ...EXCEPTION, spec: { ...EXCEPTION.spec, namespaces: ['shop'] } }], false],
])('webhooks with an exception that %s', async (_, seconds, published, healthy) => {
  const world = await createWorld({ prod: {} });
  await world.sync([DENYING, EXCEPTION]);
  world.tick(seconds);
  await world.publish(published);

  const { reason = '', ...status } = await check(world);
  expect([status.healthy, reason.includes('former workloads of the exception legacy')]).toEqual([healthy, !healthy]);
});

it('webhooks that only refuse too much in an outage are no fault', async () => {
  const world = await createWorld({ prod: {} });
  await world.sync([DENYING]);
  await world.publish([DENYING, EXCEPTION]);

  expect(await check(world)).toMatchObject({ healthy: true, doctor: 'ok', behind: true });
});

it('a pending cluster that cannot be reached says so, and no advised sync publishes', async () => {
  const world = await createWorld({ prod: {} });
  await world.sync([DENYING]);
  await world.publish([DENYING, policy('secrets', NOT_BAD, { resources: ['secrets'] })]);
  const needs = 'revision 2 needs new webhooks: run `postern sync --no-publish`';
  expect(await check(world)).toMatchObject({ reason: needs, fix: 'run `postern sync --no-publish`' });

  world.cluster('prod').isDown = true;
  expect((await check(world)).reason).toBe(`${needs}. This machine cannot reach it: connection refused`);
});

/** An export that cannot end a suspension for lack of facts fails, and `status` and `doctor` show the suspension. */
import { beforeEach, expect, it } from 'vitest';
import { diagnose } from '#fleet/operations';
import { policy } from '../../../support/fixtures/manifests.ts';
import { exportedFleet, suspendExports } from '../exported-fleet.ts';

const MAPS = policy('maps');
const WITH_FACTS = [MAPS, policy('frozen', 'namespaceObject != null', { resources: ['secrets'] })];
const STAYS_SUSPENDED = expect.stringMatching(/waits for .* lacks facts \(its webhooks stay suspended.* sync again/);
const HOUR = 3600;

let fleet: Awaited<ReturnType<typeof exportedFleet>>;
beforeEach(async () => {
  fleet = await exportedFleet({ prod: { failClosed: false, facts: 'snapshot' } });
  await fleet.join();
});

async function suspendForAnHour() {
  await fleet.deliverInStages(WITH_FACTS);
  await suspendExports(['prod'], fleet.out);
  await fleet.apply();
  fleet.world.tick(HOUR);
}

it('a sync fails until the facts are fresh again, and then ends the suspension', async () => {
  await suspendForAnHour();

  const early = await fleet.sync(WITH_FACTS, { noPublish: true });
  await fleet.apply();
  expect(early.failure).toEqual(STAYS_SUSPENDED);
  expect(await fleet.verdicts()).toEqual(['admitted', 'admitted']);

  await fleet.report();
  const later = await fleet.sync(WITH_FACTS, { noPublish: true });
  await fleet.deliver();
  expect([later.failure, later.waiting]).toEqual([undefined, undefined]);
  expect(await fleet.verdicts()).toEqual(['admitted', 'denied']);
});

it('a sync also fails if only the probe shows that facts are missing, and gives its reason', async () => {
  await suspendForAnHour();
  await fleet.report();
  const { world } = fleet;
  const get = (key, options) => (key.startsWith('facts/') ? { kind: 'missing' } : world.store.get(key, options));
  world.app = world.startFunction({ store: { ...world.store, get: async (...args) => get(...args) } });

  const { failure } = await fleet.sync(WITH_FACTS, { noPublish: true });

  expect(failure).toEqual(STAYS_SUSPENDED);
  expect(failure).toMatch(/^.*facts.*; it waits for/);
});

it('a plan says that the suspension stays, but passes', async () => {
  await suspendForAnHour();

  const plan = await fleet.sync(WITH_FACTS, { isDryRun: true });

  expect([plan.failure, plan.waiting]).toEqual([undefined, STAYS_SUSPENDED]);
});

it.each([true, false])('a policy that needs new facts fails a sync only in a suspension: %s', async (isSuspended) => {
  await fleet.deliverInStages([MAPS]);
  if (isSuspended) await suspendExports(['prod'], fleet.out);

  const { failure, waiting } = await fleet.sync(WITH_FACTS);
  await fleet.apply();

  expect(await fleet.verdicts()).toEqual(['admitted', isSuspended ? 'admitted' : 'denied']);
  expect(failure).toEqual(isSuspended ? `it ${waiting}` : undefined);
  // The workflow would wait for ten minutes while that file exists.
  expect((await fleet.textOf('WAITING')) === undefined).toBe(isSuspended);
  expect(waiting.endsWith('because the function lacks facts')).toBe(!isSuspended);
});

it('status shows suspended files while the sender is silent, and says what it has not checked', async () => {
  await suspendForAnHour();

  expect(await fleet.status()).toMatchObject({
    state: 'failing',
    suspended: true,
    reason: expect.stringMatching(/^its files admit everything .* applied them is not checked: .*facts/),
  });
});

it('doctor names suspended files while the sender is silent', async () => {
  await suspendForAnHour();
  const ci = fleet.ci();

  const { clusters } = await diagnose({ ...ci, project: { ...ci.project, url: 'http://127.0.0.1' } });

  expect(clusters[0].findings).toContainEqual(
    expect.objectContaining({ result: 'failed', message: expect.stringContaining('its files admit everything') }),
  );
});

it('status shows no suspension for a silent sender alone', async () => {
  await fleet.deliverInStages(WITH_FACTS);
  fleet.world.tick(HOUR);

  expect((await fleet.status()).suspended).toBeUndefined();
});

it('status goes by a current report, although the files are suspended already', async () => {
  await fleet.deliverInStages(WITH_FACTS);
  await suspendExports(['prod'], fleet.out);

  expect((await fleet.status()).state).toBe('enforcing');
});

/** After a publication has brought a rolled-back change back, only a sync still objects to that change. */
import { beforeEach, expect, it } from 'vitest';
import { syncReport } from '#apps/cli/fleet/sync-report.ts';
import { testIo } from '../../../support/fake-io.ts';
import { policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const [FIRST, SECOND, THIRD] = ['true', '1 > 0', '2 > 0'].map((expression) => policy('maps', expression));
const OTHER = policy('other');

let world: Awaited<ReturnType<typeof createWorld>>;
beforeEach(async () => {
  world = await createWorld({ prod: {} });
  await world.publish([FIRST]);
  await world.publish([SECOND, OTHER]);
  await world.move({ kind: 'rollback' });
});

/** Publishes without `--republish`, and lists the objection to that, if any. */
const objectionsTo = (manifests) =>
  world.publish(manifests, { republishes: false }).then(
    () => [],
    ({ message }) => [message],
  );

it('a change that was published again is no longer called rolled back', async () => {
  expect(await objectionsTo([SECOND, OTHER])).toEqual([expect.stringContaining('add `--republish`')]);
  await world.publish([SECOND, OTHER], { republishes: true });
  await world.publish([THIRD, OTHER]);

  expect(await objectionsTo([SECOND, OTHER])).toEqual([]);
});

it('a promotion needs the flag only the first time too, and again after a second rollback', async () => {
  const promote = async (manifests) => {
    await world.publish(manifests, { channel: 'lab' });
    const move = (republishes) => world.move({ kind: 'promote', from: 'lab', republishes });
    return move(false).then(
      () => false,
      () => move(true).then(() => true),
    );
  };
  expect([await promote([SECOND]), await promote([THIRD]), await promote([SECOND])]).toEqual([true, false, false]);

  await world.move({ kind: 'rollback' });
  expect(await promote([SECOND])).toBe(true);
});

it('each part of a change needs the flag once', async () => {
  await world.publish([SECOND]);
  await world.publish([THIRD]);

  expect(await objectionsTo([SECOND, OTHER])).toEqual([
    expect.stringMatching(
      /has rolled back ValidatingAdmissionPolicy other, ValidatingAdmissionPolicyBinding other, and/,
    ),
  ]);
});

it('a sync holds a change back that was published and reverted by hand, until a sync has published without it', async () => {
  await world.publish([SECOND, OTHER]);
  await world.publish([FIRST], { allowAnyLoss: true });
  expect((await world.sync([SECOND, OTHER])).withheld).toContain('has rolled back');

  await world.sync([THIRD]);
  expect((await world.sync([SECOND, OTHER])).withheld).toBeUndefined();
});

it.each([
  ['a part of it', [SECOND], {}],
  ['a canary of it', [SECOND, OTHER], { candidate: { clusters: ['prod'] } }],
])('a sync still holds a change back after %s', async (_, manifests, flags) => {
  await world.publish(manifests, flags);

  expect((await world.sync([SECOND, OTHER])).withheld).toContain('has rolled back');
});

it.each([
  [false, /0 failed; the policies were not published\n$/],
  [true, /0 failed; the policies would not be published; dry run: nothing was changed\n$/],
])('the last line of a sync says that it holds the change back (dry run: %s)', async (isDryRun, lastLine) => {
  const result = await world.sync([SECOND, OTHER], { isDryRun });

  expect(syncReport(result, 'text', isDryRun, testIo())).toMatch(lastLine);
});

import { beforeEach, expect, it } from 'vitest';
import { bundleKey } from '#runtime/bundle';
import { policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const [GOOD, BAD, FIXED] = ['true', 'false', '1 > 0'].map((expression) => policy('maps', expression));
const OTHER = policy('other');
const BROUGHT_BACK = [expect.stringContaining('rolled back ValidatingAdmissionPolicy maps,')];

let world: Awaited<ReturnType<typeof createWorld>>;
beforeEach(async () => {
  world = await createWorld({ prod: {} });
  await world.publish([GOOD]);
});

/** Publishes without `--republish`, and lists the objection to that, if any. */
const objectionsTo = (manifests) =>
  world.publish(manifests, { republishes: false }).then(
    () => [],
    ({ message }) => [message],
  );

const withdraw = async (manifests, more) => {
  const { channel } = await world.publish(manifests, more);
  await world.move({ kind: 'rollback' });
  return (channel.candidate ?? channel).digest;
};

it.each([
  { next: 'the same change beside another', manifests: [BAD, OTHER], objections: BROUGHT_BACK },
  { next: 'a correction', manifests: [FIXED], objections: [] },
  { next: 'only another change', manifests: [GOOD, OTHER], objections: [] },
])('after a rollback, $next is judged object by object', async ({ manifests, objections }) => {
  await withdraw([BAD]);

  expect(await objectionsTo(manifests)).toEqual(objections);
});

it('a canary that was rolled back counts, also after another publish', async () => {
  await withdraw([BAD], { candidate: { clusters: ['prod'] } });
  await world.publish([GOOD, OTHER]);

  expect(await objectionsTo([BAD, OTHER])).toEqual(BROUGHT_BACK);
});

it('going back to what the rollback restored does not undo it', async () => {
  await withdraw([GOOD, OTHER]);
  await world.publish([FIXED]);

  expect(await objectionsTo([GOOD])).toEqual([]);
});

it('any change counts while the withdrawn bundle is lost, until one was published', async () => {
  world.lost.add(bundleKey(await withdraw([BAD])));

  expect(await objectionsTo([FIXED])).toEqual(BROUGHT_BACK);

  await world.publish([FIXED], { republishes: true });
  expect(await objectionsTo([FIXED, OTHER])).toEqual([]);
});

it.each([
  { next: 'the same change', manifests: [BAD, OTHER], objections: BROUGHT_BACK },
  { next: 'another change', manifests: [GOOD, OTHER], objections: [] },
])('without the earlier revisions, $next is judged by the withdrawn bundle', async ({ manifests, objections }) => {
  await withdraw([BAD]);
  await world.publish([FIXED]);
  for (const revision of [2, 3]) world.lost.add(`channels/stable/${revision}.json`);

  expect(await objectionsTo(manifests)).toEqual(objections);
});

it('a revision remembers rollbacks until a sync settles them, and withdrawn bundles until they come back', async () => {
  const bad = await withdraw([BAD]);

  expect((await world.publish([FIXED])).channel).toMatchObject({ rollbacks: [3], withdrawn: [bad] });
  expect((await world.publish([BAD], { settlesRollbacks: true })).channel).toMatchObject({
    rollbacks: [],
    withdrawn: [],
  });
});

it('a revision remembers the newest 16 of each', async () => {
  const digests = [];
  for (let round = 0; round < 17; round++) digests.push(await withdraw([policy('maps', `${round} < 0`)]));

  const { rollbacks, withdrawn } = (await world.publish([FIXED])).channel;

  expect(withdrawn).toEqual(digests.slice(1));
  expect([rollbacks.at(0), rollbacks.at(-1)]).toEqual([5, 35]);
});

/** A channel forgets a rollback once a revision has brought back all that it took away. */
import { beforeEach, expect, it } from 'vitest';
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

it('a change that was published again is no longer called rolled back', async () => {
  expect((await world.publish([SECOND, OTHER])).warnings).toHaveLength(1);
  await world.publish([THIRD, OTHER]);

  expect((await world.publish([SECOND, OTHER])).warnings).toEqual([]);
});

it('a rollback of the rollback leaves only its own entry', async () => {
  expect((await world.move({ kind: 'rollback', to: 2 })).channel.rollbacks).toEqual([4]);
});

it.each([
  ['a part of it', [SECOND], {}],
  ['a canary of it', [SECOND, OTHER], { candidate: { clusters: ['prod'] } }],
])('a sync still holds a change back after %s', async (_, manifests, flags) => {
  await world.publish(manifests, flags);

  expect((await world.sync([SECOND, OTHER])).withheld).toContain('has rolled back');
});

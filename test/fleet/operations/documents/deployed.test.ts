/** guards.test.ts in ../publish tries each way of writing with a function that is too old. */
import { expect, it } from 'vitest';
import { makeMove, syncFleet } from '#fleet/operations';
import { channelKey, readChannel, toBytes } from '#runtime/bundle';
import { build, policy } from '../../../support/fixtures/manifests.ts';
import { answeringFormats } from '../publish/machines.ts';
import { createWorld } from '../world.ts';

const MAPS = [policy('maps')];
const DOWN = new Error('connection refused');

it.each([
  { function: 'has format 10', answer: { documents: 10 }, outcome: 'deploy first' },
  { function: 'has format 11', answer: { documents: 11 }, outcome: 'published' },
  { function: 'is newer than the command', answer: { documents: 13 }, outcome: 'published' },
  { function: 'does not answer', answer: DOWN, outcome: 'published' },
])('a sync with a function that $function: $outcome', async ({ answer, outcome }) => {
  const world = await createWorld({ prod: {} });

  const result = await syncFleet(world.fleet(answeringFormats(world, answer)), await build(MAPS)).then(
    () => 'published',
    ({ message }) => message.split(':')[0],
  );

  expect(result).toBe(outcome);
  expect((await world.bucket.list('channels/')).length > 0).toBe(outcome === 'published');
});

it("the function's own 404 stops a write, and the message names both causes", async () => {
  const world = await createWorld({ prod: {} });
  world.project.url += '/wrong';

  await expect(world.sync(MAPS)).rejects.toThrow(/404.*path of that address.*very old/);
  expect(await world.bucket.list('channels/')).toEqual([]);
});

it.each([
  { stated: 3, isDeployed: false, warnings: [/^not checked whether the function is 0.14.0.*refused.*--deployed/] },
  { stated: 3, isDeployed: true, warnings: [] },
  { stated: 11, isDeployed: false, warnings: [] },
])(
  'without an answer, a channel of format $stated and --deployed $isDeployed give the warnings $warnings',
  async ({ stated, isDeployed, warnings }) => {
    const world = await createWorld();
    await world.publish(MAPS);
    const { channel, etag } = await readChannel(world.store, 'stable');
    await world.store.putIfMatch(channelKey('stable'), toBytes(JSON.stringify({ channel: stated, ...channel })), etag);
    const fleet = world.fleet({ ...answeringFormats(world, DOWN), isDeployed });
    const intent = { kind: 'publish', channel: 'stable', ...(await build([...MAPS, policy('more')])) };
    const printed = [];

    const published = await makeMove(fleet, intent, { warn: (text) => printed.push(text) });

    expect(printed).toEqual(warnings.map((text) => expect.stringMatching(text)));
    expect(published.channel.revision).toBe(2);
  },
);

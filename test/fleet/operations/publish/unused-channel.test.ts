import { beforeEach, expect, it } from 'vitest';
import { makeMove } from '#fleet/operations';
import { StoreError } from '#runtime/bundle';
import { build, policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const MAPS = policy('maps');

let world: Awaited<ReturnType<typeof createWorld>>;
beforeEach(async () => {
  world = await createWorld({ prod: {} });
});

const problemOf = (channel) =>
  `the channel \`${channel}\` is new, and no cluster follows it, so no cluster gets these policies`;

async function withChannels() {
  await world.publish([MAPS]);
  await world.publish([MAPS], { channel: 'canary' });
  world.project.clusters.prod = { channel: 'late' };
  world.writes.length = 0;
}

it.each([
  ['canery', 'If you meant `canary`'],
  ['lte', 'If you meant `late`'],
  ['slow', 'Check its name'],
])('promote stops for the new channel %s, which no cluster declares', async (channel, fix) => {
  await withChannels();

  for (const isDryRun of [true, false])
    await expect(makeMove(world.fleet(), { kind: 'promote', channel, from: 'stable' }, { isDryRun })).rejects.toThrow(
      `${problemOf(channel)}, and nothing was promoted. ${fix}`,
    );
  expect(world.writes).toEqual([]);
});

it.each([
  ['promote', 'canary', []],
  ['promote', 'late', []],
  ['publish', 'stabel', ['If you meant `stable`, run this again with that name']],
  ['publish', 'slow', []],
])('%s goes on for the channel %s, and warns of a likely typo', async (kind, channel, fixes) => {
  await withChannels();
  const intent = { kind, channel, ...(kind === 'promote' ? { from: 'stable' } : await build([MAPS])) };

  const warnings = [];
  for (const isDryRun of [true, false])
    await makeMove(world.fleet(), intent, { isDryRun, warn: (text) => warnings.push(text) });
  expect(warnings).toEqual([...fixes, ...fixes].map((fix) => `${problemOf(channel)}. ${fix}`));
});

it('a store that cannot list its channels for that warning does not stop a publish', async () => {
  await world.publish([MAPS]);
  const list = (prefix) =>
    prefix === 'channels/' ? Promise.reject(new StoreError('unavailable', 'no answer')) : world.store.list(prefix);

  const intent = { kind: 'publish', channel: 'stabel', ...(await build([MAPS])) };
  await makeMove(world.fleet({ store: { ...world.store, list } }), intent, {});
  expect(world.writes).toContain('put channels/stabel.json');
});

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

it.each([
  ['promote', 'canery', ['If you meant `canary`, run this again with that name']],
  ['promote', 'slow', ['Check its name, or give a cluster `channel: slow`']],
  ['promote', 'canary', []],
  ['promote', 'late', []],
  ['publish', 'stabel', ['If you meant `stable`, run this again with that name']],
  ['publish', 'slow', []],
])('%s warns of a new channel that can be a typo: %s', async (kind, channel, fixes) => {
  await world.publish([MAPS]);
  await world.publish([MAPS], { channel: 'canary' });
  world.project.clusters.prod = { channel: 'late' };
  const intent = { kind, channel, ...(kind === 'promote' ? { from: 'stable' } : await build([MAPS])) };

  const warnings = [];
  for (const isDryRun of [true, false])
    await makeMove(world.fleet(), intent, { isDryRun, warn: (text) => warnings.push(text) });
  const problem = `the channel \`${channel}\` is new, and no cluster follows it, so no cluster gets these policies`;
  expect(warnings).toEqual([...fixes, ...fixes].map((fix) => `${problem}. ${fix}`));
});

it('a store that cannot list its channels for that warning does not stop the move', async () => {
  await world.publish([MAPS]);
  const list = (prefix) =>
    prefix === 'channels/' ? Promise.reject(new StoreError('unavailable', 'no answer')) : world.store.list(prefix);

  const intent = { kind: 'promote', channel: 'stabel', from: 'stable' };
  await makeMove(world.fleet({ store: { ...world.store, list } }), intent, {});
  expect(world.writes).toContain('put channels/stabel.json');
});

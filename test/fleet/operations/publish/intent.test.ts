import { beforeEach, expect, it } from 'vitest';
import { policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const named = (...names) => names.map((name) => policy(name));
const SHADOW = { candidate: { shadow: true } };

let world: Awaited<ReturnType<typeof createWorld>>;
beforeEach(async () => {
  world = await createWorld({ prod: { labels: { env: 'prod' } }, late: { channel: 'slow' } });
  await world.publish(named('a'));
});

const rollBack = async (to) => (await world.move({ kind: 'rollback', to })).policyNames;

it.each([
  { move: 'to an invalid name', intent: { channel: 'No Name' }, error: 'invalid channel name' },
  {
    move: 'of a candidate to a new channel',
    intent: { channel: 'lab', ...SHADOW },
    error: 'a candidate needs a channel',
  },
  {
    move: 'of a canary for an unknown cluster',
    intent: { candidate: { clusters: ['gone'] } },
    error: '`gone` does not exist',
  },
  {
    move: 'of a canary for a cluster of another channel',
    intent: { candidate: { clusters: ['late'] } },
    error: '`late` does not exist',
  },
  { move: 'that promotes no candidate', intent: { kind: 'promote', from: 'stable' }, error: 'has no candidate' },
])('a move $move is refused', async ({ intent, error }) => {
  await expect(world.publish(named('b'), intent)).rejects.toThrow(error);
});

it('a share is taken from the connected clusters of the channel, and is always the same', async () => {
  await world.publish(named('a'), { channel: 'slow' });
  for (const name of ['late', 'one', 'two', 'three', 'four']) await world.connect(name);
  const share = async (percent) =>
    (await world.publish(named('b'), { candidate: { percent } })).channel.candidate.clusters;

  expect(await share(100)).toEqual(['four', 'one', 'three', 'two']);
  expect(await share(26)).toEqual(['four', 'two']);
});

it('each rollback goes one further back, and --to chooses', async () => {
  for (const name of ['b', 'c']) await world.publish(named(name));

  expect(await rollBack()).toEqual(['b']);
  expect(await rollBack(3)).toEqual(['c']);
  expect(await rollBack(4)).toEqual(['b']);
  expect(await rollBack()).toEqual(['a']);
});

it('a rollback drops a candidate, and keeps what was published beside it', async () => {
  await world.publish(named('b'), SHADOW);
  await world.publish(named('c'), { keepsCandidate: true });

  const { channel, policyNames } = await world.move({ kind: 'rollback' });

  expect({ candidate: channel.candidate, policyNames }).toEqual({ policyNames: ['c'] });
});

it('a rollback to a revision with a candidate works although the one before it is lost', async () => {
  await world.publish(named('b'), SHADOW);
  await world.publish(named('c'));
  world.lost.add('channels/stable/1.json');

  expect(await rollBack(2)).toEqual(['a']);
});

it.each([
  { move: 'a publish', intent: {}, own: 'new' },
  {
    move: 'a publish for other clusters',
    intent: { relabelled: [], keepsCandidate: true },
    own: 'prod',
    candidate: 'prod',
  },
  { move: 'a publish that keeps the candidate', intent: { keepsCandidate: true }, own: 'new', candidate: 'new' },
  { move: 'a new candidate', intent: SHADOW, own: 'prod', candidate: 'new' },
  { move: 'a change of labels', intent: { kind: 'relabel', clusters: ['prod'] }, own: 'new', candidate: 'new' },
  { move: "the candidate's promotion", intent: { kind: 'promote', from: 'stable' }, own: 'prod' },
  { move: 'a promotion from another channel', intent: { kind: 'promote', from: 'lab' }, own: 'new' },
])('$move gives the channel env=$own, and its candidate env=$candidate', async ({ intent, own, candidate }) => {
  await world.publish(named('b'), { channel: 'lab' });
  await world.publish(named('b'), SHADOW);
  world.project.clusters.prod.labels = { env: 'new' };

  const { channel } = await world.publish(named('c'), intent);

  const envIn = (side) => side?.labels[0].labels.env;
  expect({ own: envIn(channel), candidate: envIn(channel.candidate) }).toEqual({ own, candidate });
});

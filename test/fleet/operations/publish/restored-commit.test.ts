import { expect, it } from 'vitest';
import { commitOfBundle } from '#fleet/operations/publish/restored-commit.ts';
import { moveChannel, readChannel } from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';

const [A, B] = ['a', 'b'].map((digit) => `sha256-${digit.repeat(64)}`);
const published = (digest, commit) => ({ digest, commit, reason: 'publish' });
const tried = (digest, commit) => ({
  digest: A,
  commit,
  reason: 'publish a candidate',
  candidate: { digest, shadow: true },
});
const later = (digest, reason, more) => ({ digest, commit: 'later', reason, ...more });
const relabelled = (times) => Array.from({ length: times }, () => later(A, 'change labels'));

it.each([
  { after: 'a publish', stable: [published(B, 'old'), published(A, 'right')], commit: 'right' },
  { after: 'a change of labels', stable: [published(A, 'right'), ...relabelled(1)], commit: 'right' },
  { after: "another bundle's trial", stable: [published(A, 'right'), tried(B, 'trial')], commit: 'right' },
  {
    after: 'a promotion that a publish came before',
    stable: [published(A, 'old'), tried(B, 'right'), published(A, 'merge'), later(B, 'promote the candidate')],
    commit: 'right',
  },
  {
    after: 'a promotion from lab',
    lab: [published(B, 'right'), published(A, 'next')],
    stable: [later(B, 'promote from lab 1')],
    commit: 'right',
  },
  {
    after: 'a rollback',
    stable: [
      published(A, 'right'),
      published(B, 'bad'),
      published(A, 'again'),
      later(A, 'rollback to 1', { restored: 1 }),
    ],
    commit: 'right',
  },
  { after: 'a promotion from a lost channel', stable: [later(B, 'promote from lab 1')], commit: undefined },
  { after: '19 changes of labels', stable: [published(A, 'right'), ...relabelled(19)], commit: 'right' },
  {
    after: 'more revisions than an urgent rollback reads',
    stable: [published(A, 'right'), ...relabelled(20)],
    commit: undefined,
  },
])('after $after, the commit of the bundle is $commit', async ({ stable, lab = [], commit }) => {
  const store = memoryStore();
  for (const [name, revisions] of Object.entries({ stable, lab }))
    for (const content of revisions)
      await moveChannel(store, name, await readChannel(store, name), content, '2027-01-01T00:00:00Z');

  expect(await commitOfBundle(store, 'stable', (await readChannel(store, 'stable')).channel)).toBe(commit);
});

import { expect, it } from 'vitest';
import { channelMembers, labelChanges, labelsAfter } from '#fleet/operations/publish/members.ts';

const [DEV, PROD] = [{ env: 'dev' }, { env: 'prod' }];
const connected = (channel) => ({ channel, connection: { labels: DEV } });

it.each([
  { cluster: 'is only declared', declared: { labels: PROD }, members: [{ name: 'a', first: PROD, declared: PROD }] },
  { cluster: 'is declared without labels', declared: {}, members: [{ name: 'a', first: {}, declared: {} }] },
  { cluster: 'is only connected', stored: connected('stable'), members: [{ name: 'a', first: DEV }] },
  {
    cluster: 'is about to come',
    declared: { labels: PROD },
    stored: connected('lab'),
    members: [{ name: 'a', first: PROD, declared: PROD }],
  },
  {
    cluster: 'is about to leave',
    declared: { channel: 'lab' },
    stored: connected('stable'),
    members: [{ name: 'a', first: DEV }],
  },
  { cluster: 'follows another channel', declared: { channel: 'lab' }, stored: connected('lab'), members: [] },
])('lists a cluster that $cluster as it will follow the channel', ({ declared, stored, members }) => {
  const project = { channel: 'stable', clusters: declared ? { a: declared } : {} };

  expect(channelMembers(project, 'stable', new Map(stored ? [['a', stored]] : []))).toEqual(members);
});

it('lists clusters by name, so that a revision does not depend on the order in postern.yaml', () => {
  const members = channelMembers({ channel: 'stable', clusters: { b: {}, a: {} } }, 'stable', new Map());

  expect(members.map(({ name }) => name)).toEqual(['a', 'b']);
});

const LISTED = { labels: [{ cluster: 'a', labels: { env: 'listed' } }] };

it.each([
  { cluster: 'that is relabelled', side: LISTED, declared: PROD, relabelled: ['a'], env: 'prod' },
  { cluster: 'that is not relabelled', side: LISTED, declared: PROD, relabelled: [], env: 'listed' },
  { cluster: 'that is not declared', side: LISTED, declared: undefined, relabelled: ['a'], env: 'listed' },
  { cluster: 'of a new channel', side: undefined, declared: undefined, relabelled: [], env: 'dev' },
])('a cluster $cluster gets env=$env', ({ side, declared, relabelled, env }) => {
  expect(labelsAfter(side, [{ name: 'a', first: DEV, declared }], relabelled)).toEqual([
    { cluster: 'a', labels: { env } },
  ]);
});

it('names only the clusters whose labels change', () => {
  const members = ['a', 'b'].map((name) => ({ name, first: DEV }));

  expect(labelChanges({}, LISTED, members)).toEqual(['~ labels of a: env=dev to env=listed']);
});

import { expect, it } from 'vitest';
import { channelKey, encodeChannel } from '#runtime/bundle';
import { lostRevisionFinder } from '#sender/lost-revisions.ts';

it('a sender notices a lost revision of a channel to which its cluster has moved', async () => {
  const objects = new Map();
  const findLost = lostRevisionFinder({ store: { get: async (key) => ({ kind: 'object', bytes: objects.get(key) }) } });
  const serve = (channel, revision) => {
    const fields = { revision, digest: `sha256-${String(revision).repeat(64)}`, createdAt: '2027-01-01T00:00:00Z' };
    objects.set(channelKey(channel), encodeChannel(fields));
    return findLost({ channel }, revision);
  };

  // Both channels happen to be at the same revision.
  expect([await serve('dev', 2), await serve('stable', 2)]).toEqual([undefined, undefined]);
  expect(await serve('stable', 1)).toBe(2);
});

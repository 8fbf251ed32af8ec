import { expect, it } from 'vitest';
import { offlineImages, reviewImages } from '#runtime/admission/review-images.ts';

const DIGEST = `sha256:${'a'.repeat(64)}`;

it.each([
  { asks: 'digest', image: `app@${DIGEST}`, fact: { digest: DIGEST } },
  { asks: 'digest', image: 'app:1', fact: { digest: '' } },
  { asks: 'signature', image: 'app:1', fact: { unknown: 'image app:1 was not verified: go online' } },
])('without a registry, the $asks of $image is $fact', ({ asks, image, fact }) => {
  expect(offlineImages('go online').known({ asks, image })).toEqual(fact);
});

it('a review keeps what it has read or fetched, although the cache forgets it', async () => {
  const cache = new Map([['cached', 'from the cache']]);
  const images = reviewImages({
    known: ({ key }) => cache.get(key),
    fetch: async (needs) => needs.map(({ key }) => `fetched ${key}`),
  });

  images.read({ key: 'cached' });
  await images.fetch([{ key: 'a' }, { key: 'b' }]);
  cache.clear();

  expect(['cached', 'a', 'b'].map((key) => images.read({ key }))).toEqual(['from the cache', 'fetched a', 'fetched b']);
});

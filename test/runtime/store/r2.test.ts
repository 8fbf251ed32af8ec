import { Miniflare } from 'miniflare';
import { afterAll, describe, expect, it } from 'vitest';
import { type R2BucketLike, r2Store } from '#runtime/store/r2.ts';
import { storeContract } from '../../support/stores.ts';

const names = Array.from({ length: 40 }, (_, index) => `B${index}`);
const miniflare = new Miniflare({
  modules: true,
  script: 'export default {}',
  compatibilityDate: '2026-04-01',
  r2Buckets: names,
  cf: false,
});
afterAll(() => miniflare.dispose());

let used = 0;
storeContract('R2', async () => r2Store((await miniflare.getR2Bucket(names[used++] ?? '')) as unknown as R2BucketLike));

describe('R2', () => {
  it('a Worker without the bucket is told which binding is missing', async () => {
    await expect(r2Store(undefined).get('a')).rejects.toThrow('binding `BUNDLES`');
  });

  it('a failure of the bucket is `unavailable`', async () => {
    const broken: R2BucketLike = {
      get: () => Promise.reject(new Error('10001')),
      put: () => Promise.reject(new Error('10001')),
      list: () => Promise.reject(new Error('10001')),
    };
    await expect(r2Store(broken).get('a')).rejects.toMatchObject({ name: 'StoreError', code: 'unavailable' });
    await expect(r2Store(broken).putIfAbsent('a', new Uint8Array())).rejects.toMatchObject({ code: 'unavailable' });
    await expect(r2Store(broken).list('a')).rejects.toMatchObject({ code: 'unavailable' });
  });

  const streamOf = (...texts) => ReadableStream.from(texts.map((text) => new TextEncoder().encode(text)));
  const whole = { etag: 'e', size: 4, arrayBuffer: () => new Blob(['abcd']).arrayBuffer() };

  it.each([
    { binding: 'a bucket', stream: { body: streamOf('a', 'bcd') }, parts: [0, 0.25, 1] },
    { binding: 'the store Worker', stream: { openBody: async () => streamOf('a', 'bcd') }, parts: [0, 0.25, 1] },
    { binding: 'the store Worker of 0.13.0', stream: {}, parts: [undefined] },
  ])('a read from $binding reports its progress', async ({ stream, parts }) => {
    const reported = [];
    const store = r2Store({ get: async () => ({ ...whole, ...stream }) });
    const { bytes } = await store.get('a', { onProgress: (_, part) => reported.push(part) });

    expect([new TextDecoder().decode(bytes), reported]).toEqual(['abcd', parts]);
  });

  it('a body that ends early is an error', async () => {
    const store = r2Store({ get: async () => ({ ...whole, body: streamOf('ab') }) }, async () => undefined);
    await expect(store.get('a', { onProgress: () => undefined })).rejects.toThrow('cut short');
  });

  it('a long list comes in pages', async () => {
    const pages = { first: { objects: [{ key: 'a/1' }], cursor: 'next' }, next: { objects: [{ key: 'a/2' }] } };
    const bucket = {
      list: async ({ cursor = 'first' }) => pages[cursor as keyof typeof pages],
    } as Partial<R2BucketLike> as R2BucketLike;
    expect(await r2Store(bucket).list('a/')).toEqual(['a/1', 'a/2']);
  });
});

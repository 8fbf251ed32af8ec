import { resolve } from 'node:path';
import { Miniflare } from 'miniflare';
import { afterAll, expect, it } from 'vitest';
import { CLUSTER_RIGHTS } from '#runtime/bundle';
import type { R2BucketLike } from '#runtime/store/r2.ts';

/** A Worker like the function, after somebody took it over: it writes what the path names, with `?new` only to a free key. `/list` lists the violations. */
const TAKEN_OVER = `export default { async fetch(request, env) {
  const key = new URL(request.url).pathname.slice(1);
  if (key === 'list') return Response.json(await env.BUNDLES.list({ prefix: 'violations/' }));
  if (key === 'read') return new Response(await (await env.BUNDLES.get('facts/whole')).arrayBuffer());
  return env.BUNDLES.put(key, new Uint8Array([1]), request.url.endsWith('?new') ? { onlyIf: { etagDoesNotMatch: '*' } } : {}).then(
    () => new Response('written'),
    (error) => new Response(error.message, { status: 403 }),
  );
} };`;
const common = { modules: true, compatibilityDate: '2026-04-01' };
const miniflare = new Miniflare({
  workers: [
    { name: 'function', ...common, script: TAKEN_OVER, serviceBindings: { BUNDLES: 'store' } },
    { name: 'store', ...common, scriptPath: resolve('dist/worker-store/index.mjs'), r2Buckets: ['BUNDLES'] },
  ],
  cf: false,
});
afterAll(() => miniflare.dispose());

const writes = ['create', 'replace'].flatMap((access) => [
  ...CLUSTER_RIGHTS.map((right) => [access, right.key.replace(/\{\w+\}|\*/g, access), right.access.includes(access)]),
  ...['violations-other', 'notes/lease.json', 'routings/a.json.gz'].map((key) => [access, key, false]),
]);

it.each(writes)('the Worker before the bucket may %s `%s` if a cluster may: %s', async (access, key, isAllowed) => {
  const response = await miniflare.dispatchFetch(`http://localhost/${key}${access === 'create' ? '?new' : ''}`);
  expect(await response.text()).toMatch(
    isAllowed ? /^written$/ : `the function may ${access} objects only below facts/`,
  );
  const bucket = (await miniflare.getR2Bucket('BUNDLES', 'store')) as unknown as R2BucketLike;
  expect((await bucket.get(key)) !== null).toBe(isAllowed);
});

it('the Worker before the bucket lists keys', async () => {
  const bucket = (await miniflare.getR2Bucket('BUNDLES', 'store')) as unknown as R2BucketLike;
  const { etag } = await bucket.put('violations/prod/2.gz', new Uint8Array());
  const response = await miniflare.dispatchFetch('http://localhost/list');
  expect(await response.json()).toEqual({ objects: expect.arrayContaining([{ key: 'violations/prod/2.gz', etag }]) });
});

it('the Worker before the bucket lets the function read an object at once', async () => {
  await (await miniflare.getR2Bucket('BUNDLES', 'store')).put('facts/whole', 'bytes');
  expect(await (await miniflare.dispatchFetch('http://localhost/read')).text()).toBe('bytes');
});

it('the Worker before the bucket has a fetch handler, which gives nothing away', async () => {
  const worker = await miniflare.getWorker('store');
  expect((await worker.fetch('http://localhost/violations/prod/2.gz')).status).toBe(404);
});

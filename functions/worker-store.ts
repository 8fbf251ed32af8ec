/**
 * Cloudflare Workers: the bucket for `functions/worker.ts`, which then has no binding of its own to it. A binding of a
 * bucket may always write everywhere. This one reads, and writes only what clusters may (`CLUSTER_RIGHTS`). No address
 * leads to it.
 */
import { WorkerEntrypoint } from 'cloudflare:workers';
import { prefixesFor } from '#runtime/bundle';
import type { R2BucketLike } from '#runtime/store/r2.ts';

export default class extends WorkerEntrypoint<{ readonly BUNDLES: R2BucketLike }> implements R2BucketLike {
  /** Cloudflare refuses to deploy a Worker without an event handler. */
  fetch(): Response {
    return new Response(null, { status: 404 });
  }

  async get(...asked: Parameters<R2BucketLike['get']>): ReturnType<R2BucketLike['get']> {
    const object = await this.env.BUNDLES.get(...asked);
    if (!object) return null;
    const { etag, size } = object;
    const arrayBuffer = object.arrayBuffer?.bind(object);

    // To return the stream itself would lock it, and the function could no longer call `arrayBuffer`.
    const openBody = async () => object.body;
    return { etag, size, ...(arrayBuffer ? { arrayBuffer, openBody } : {}) };
  }

  async put(...[key, value, options]: Parameters<R2BucketLike['put']>): ReturnType<R2BucketLike['put']> {
    const access = options?.onlyIf?.etagDoesNotMatch === '*' ? 'create' : 'replace';
    const prefixes = prefixesFor(access);
    if (!prefixes.some((prefix) => key.startsWith(prefix)))
      throw new Error(`the function may ${access} objects only below ${prefixes.join(', ')}`);
    const object = await this.env.BUNDLES.put(key, value, options);
    return object && { etag: object.etag };
  }

  async list(...asked: Parameters<R2BucketLike['list']>): ReturnType<R2BucketLike['list']> {
    const page = await this.env.BUNDLES.list(...asked);
    return {
      objects: page.objects.map(({ key, etag }) => ({ key, etag })),
      ...(page.cursor ? { cursor: page.cursor } : {}),
    };
  }
}

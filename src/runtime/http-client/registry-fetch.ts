/** Requests to registries on Node, whose own `fetch` takes no agent and so cannot use a proxy. */
import type { RegistryFetch } from '#runtime/images/http.ts';
import { headersOf, openResponse } from './client.ts';
import { proxyAgent } from './proxy.ts';

/** The Fetch standard allows no body with these. */
const WITHOUT_BODY = [204, 205, 304];

export const registryFetch: RegistryFetch = async (url, init) => {
  if (!proxyAgent() || url.protocol !== 'https:') return fetch(url, init);

  // The derived signal keeps the listeners off the review's own.
  const signal = AbortSignal.any([init.signal]);
  const request = { method: init.method, headers: init.headers, body: init.body, signal };
  const response = await openResponse(url.href, request).catch((cause: unknown) => {
    throw signal.aborted ? cause : new TypeError('fetch failed', { cause });
  });

  const head = { status: response.statusCode ?? 0, headers: headersOf(response) };
  // Node's `Response` also takes an async iterable.
  if (!WITHOUT_BODY.includes(head.status)) return new Response(response as unknown as ReadableStream, head);
  response.resume();
  return new Response(null, head);
};

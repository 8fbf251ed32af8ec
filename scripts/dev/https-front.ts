/**
 * An HTTPS server before the local function, because an API server calls nothing else. It can listen on all addresses,
 * so it passes on only the calls of clusters: Miniflare has routes of its own, which must stay on this machine.
 */
import type { ListenAddress } from '#apps/cli/serve/listeners.ts';
import { listen, type Tls } from '#runtime/serve/node';
import type { Listening } from '#runtime/serve/node/listen.ts';

/** `origin` is that of the function. */
export function startHttpsFront(origin: string, address: ListenAddress, tls: Tls): Promise<Listening> {
  return listen({ fetch: (request) => forward(request, origin) }, { ...address, tls });
}

async function forward(request: Request, origin: string): Promise<Response> {
  const { pathname, search } = new URL(request.url);
  if (request.method !== 'POST' || !pathname.startsWith('/v1/clusters/'))
    return new Response('postern: not found\n', { status: 404 });

  // Node wants `duplex` for a body that is a stream.
  const sent = { method: 'POST', headers: passedHeaders(request.headers), body: request.body, duplex: 'half' };
  const response = await fetch(`${origin}${pathname}${search}`, sent);
  return new Response(await response.arrayBuffer(), {
    status: response.status,
    headers: passedHeaders(response.headers),
  });
}

/** What a review and its answer need. The others describe one connection, or would steer Miniflare. */
const PASSED_HEADERS = ['content-type', 'retry-after', 'traceparent'];

function passedHeaders(headers: Headers): [string, string][] {
  return [...headers].filter(([name]) => PASSED_HEADERS.includes(name));
}

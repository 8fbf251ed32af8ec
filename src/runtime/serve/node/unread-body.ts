/**
 * Closes a connection in good order after a response that has not waited for a large body.
 *
 * `@hono/node-server` cuts such a connection half a second later. The API server would have sent its next review on it
 * by then, and a webhook that fails open admits a request whose call breaks.
 */
import type { Http2Bindings, HttpBindings } from '@hono/node-server';

type NodeFetch = (request: Request, bindings: HttpBindings | Http2Bindings) => Response | Promise<Response>;

/** The rest of a smaller body arrives within that half second, and its connection stays usable. */
const SMALL_BYTES = 64 * 1024;

/** Wraps `fetch`, so that a response before the end of a large body says `Connection: close`. */
export function closingAfterUnreadBody(fetch: NodeFetch): NodeFetch {
  const fetchLarge: NodeFetch = async (request, bindings) => {
    const { incoming, outgoing } = bindings;
    const response = await fetch(request, bindings);
    // A caller without a valid token gets a 404, and must not be able to keep its connection.
    if (incoming.complete || response.status === 404) return response;

    // Leave it to the client to close. If the server did while bytes still come, the reset could overtake the response.
    outgoing.setHeader('connection', 'close');
    incoming.socket.destroySoon = () => void incoming.socket.end();
    return response;
  };

  return (request, bindings) =>
    Number(bindings.incoming.headers['content-length']) > SMALL_BYTES
      ? fetchLarge(request, bindings)
      : fetch(request, bindings);
}

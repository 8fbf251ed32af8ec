/**
 * Closes a connection in good order after a response that has not waited for a large body.
 *
 * `@hono/node-server` cuts such a connection half a second later. The API server would have sent its next review on it
 * by then, and a webhook that fails open admits a request whose call breaks.
 */
import type { HttpBindings } from '@hono/node-server';

type Fetch<Env> = (request: Request, env: Env) => Response | Promise<Response>;

/** The rest of a smaller body arrives within that half second, and its connection stays usable. */
const SMALL_BYTES = 64 * 1024;
/** The time for a client to read an error before its connection is cut, as in `@hono/node-server`. */
const LINGER_MS = 500;

/**
 * Wraps `fetch`, so that a response before the end of a large body says `Connection: close`. It changes nothing unless
 * `env` is that of Hono's adapter for Node, with a request of HTTP/1.
 */
export function closingAfterUnreadBody<Env>(fetch: Fetch<Env>): Fetch<Env> {
  const fetchLarge = async (request: Request, env: Env & HttpBindings): Promise<Response> => {
    const { incoming, outgoing } = env;
    const response = await fetch(request, env);
    if (incoming.complete || outgoing.headersSent) return response;

    // After a verdict, the client closes: if the server did while bytes still come, the reset could overtake a denial.
    // Any other response may be for a caller without a token, who must not be able to keep the connection.
    const { socket } = incoming;
    const isVerdict = request.method === 'POST' && response.status === 200;
    outgoing.setHeader('connection', 'close');
    socket.destroySoon = () => {
      socket.end();
      if (!isVerdict) setTimeout(() => socket.destroy(), LINGER_MS).unref();
    };
    return response;
  };

  return (request, env) => (mayHaveLargeBody(env) ? fetchLarge(request, env) : fetch(request, env));
}

/** A body in chunks, as some proxies send it, can have any length. */
function mayHaveLargeBody<Env>(env: Env): env is Env & HttpBindings {
  const { incoming, outgoing }: Partial<HttpBindings> = Object(env);
  if (incoming?.httpVersionMajor !== 1 || !outgoing) return false;

  const { headers } = incoming;
  return Number(headers['content-length']) > SMALL_BYTES || headers['transfer-encoding'] !== undefined;
}

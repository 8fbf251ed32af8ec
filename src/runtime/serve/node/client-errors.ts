/**
 * Handles a connection whose request is malformed or too slow, as Node does by default, with one exception: a
 * connection that has sent nothing yet stays open.
 *
 * In a burst, the API server dials a connection for each call. If another one gets free first, the call takes that, and
 * the new connection waits unused in the pool, for up to 90 s. Node counts that wait as a slow request, and answers
 * 408. A call that takes the connection at that moment gets the 408, and the API server does not repeat it.
 */
import { type ServerResponse, STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';

const TIMED_OUT = 'ERR_HTTP_REQUEST_TIMEOUT';

/** The HTTP status for each code of an error, as Node's documentation of `clientError` has it. Others get 400. */
const STATUSES: Readonly<Record<string, number>> = {
  [TIMED_OUT]: 408,
  HPE_CHUNK_EXTENSIONS_OVERFLOW: 413,
  HPE_HEADER_OVERFLOW: 431,
};

/**
 * Returns a listener for a server's `clientError`. An unused connection gets `idleMs` more to begin a request, and the
 * server's time limits then start again at its first byte. `responsesOn` gives the responses that are under way.
 */
export function clientErrorListener(
  idleMs: number,
  responsesOn: (socket: Socket) => Iterable<ServerResponse>,
): (error: NodeJS.ErrnoException, socket: Socket) => void {
  return ({ code = '' }, socket) => {
    // Over TLS, `bytesRead` leaves out the handshake.
    if (code === TIMED_OUT && socket.bytesRead === 0) {
      socket.setTimeout(idleMs);
      return;
    }

    // The client would read an error in the middle of a response as a part of its body.
    const hasBegunResponse = [...responsesOn(socket)].some((response) => response.headersSent);
    if (socket.writable && !hasBegunResponse) {
      const status = STATUSES[code] ?? 400;
      socket.write(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\n\r\n`);
    }
    socket.destroy();
  };
}

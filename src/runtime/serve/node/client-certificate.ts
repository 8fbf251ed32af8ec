/**
 * Requires a client certificate for reviews, where `listen.ts` is given an authority for those (mutual TLS). It is
 * checked for each request, and not in the handshake, because the kubelet's health probes have none.
 */
import { TLSSocket } from 'node:tls';
import type { Http2Bindings, HttpBindings } from '@hono/node-server';
import { reject, rejectionResponse } from '#runtime/admission';
import type { App } from '../app.ts';
import { OPEN_TELEMETRY } from '../telemetry/review-tracer.ts';

/** Commands recognize this refusal by its status and the variable's name (`fleet/operations/observe/probe.ts`). */
const NO_CERTIFICATE = reject(403, 'reviews need a client certificate that POSTERN_TLS_CLIENT_CA has signed');

/** Reviews are POSTs. Only the store routes take a PUT, and their requests are signed. */
const UNCERTIFIED_METHODS = ['GET', 'HEAD', 'PUT'];

/** Wraps `fetch`, so that a connection without a verified certificate may use only the `UNCERTIFIED_METHODS`. */
export function requireClientCertificate(
  fetch: App['fetch'],
): (request: Request, bindings: HttpBindings | Http2Bindings) => Response | Promise<Response> {
  /** The sockets that have passed, so that a connection's certificate is read only once. */
  const verified = new WeakSet<object>();
  const isVerified = (socket: object): boolean => {
    if (verified.has(socket)) return true;
    // A resumed TLS 1.3 session is `authorized` even if it never had a certificate.
    if (socket instanceof TLSSocket && socket.authorized && socket.getPeerCertificate()?.raw) verified.add(socket);
    return verified.has(socket);
  };

  return (request, bindings) => {
    if (UNCERTIFIED_METHODS.includes(request.method) || isVerified(bindings.incoming.socket))
      return fetch(request, bindings);

    OPEN_TELEMETRY.hideToken(request.url);
    return rejectionResponse(NO_CERTIFICATE);
  };
}

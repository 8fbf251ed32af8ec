/**
 * The Node HTTP server: serves the app on a port, over TLS or plain HTTP.
 *
 * Most of this file manages connections, because the API server does not repeat a review whose connection closes under
 * it. Clients that hold connections without using them cannot lock others out, and a stop lets the requests that are
 * under way end.
 */
import { createServer, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import type { ServerType } from '@hono/node-server';
import type { App } from '../app.ts';
import { requireClientCertificate } from './client-certificate.ts';
import { clientErrorListener } from './client-errors.ts';
import { closingAfterUnreadBody } from './unread-body.ts';

export interface ListenOptions {
  /** Empty for all addresses of this machine: those of IPv4 alone where the kernel has no IPv6. */
  readonly host: string;
  /** 0 for any free one. */
  readonly port: number;
  /**
   * PEM. Without it the server speaks plain HTTP, for use behind a proxy that ends TLS: the API server speaks HTTPS
   * only.
   */
  readonly tls?: Tls;
  /** Open connections; beyond, the one that has been idle for longest is closed. 5,000 by default. */
  readonly maxConnections?: number;
}

export interface Tls {
  readonly cert: string;
  readonly key: string;
  /** The authorities for client certificates. With it, reviews need a certificate that one of them has signed. */
  readonly ca?: string;
}

export interface Listening {
  readonly url: string;
  readonly port: number;
  /** Uses a new certificate for new connections. Throws if it cannot be used. */
  renew(tls: Tls): void;
  /**
   * Goes on for a moment, since clients may have sent requests on connections that look idle. Then it accepts no more,
   * lets requests that are under way end within the given time, closes all connections, and resolves.
   */
  stop(graceMs?: number): Promise<void>;
}

/** The API server keeps idle connections for 90 s, and does not repeat a request on one that closes under it. */
const KEEP_ALIVE_MS = 100_000;
/** No webhook call of the API server takes longer than 30 s in all. */
const REQUEST_MS = 35_000;
const HEADERS_MS = 10_000;
const HANDSHAKE_MS = 10_000;
const CHECK_INTERVAL_MS = 1_000;
/**
 * How long a stopping server keeps idle connections open, counted anew whenever a connection closes. A request that is
 * on its way arrives sooner, and the API server does not repeat one whose connection closes under it.
 */
const LINGER_MS = 1_000;
/** Less than the 30 s that Kubernetes gives a Pod to end. */
const GRACE_MS = 25_000;
/**
 * The default limit is high: in a burst, an API server opens a connection for each webhook call, and one that is closed
 * under it is a failed call.
 */
const MAX_CONNECTIONS = 5_000;
const TLS = { minVersion: 'TLSv1.2', handshakeTimeout: HANDSHAKE_MS } as const;

/**
 * Closes the oldest of the connections whose TLS handshake has not ended, so that clients that never speak cannot take
 * all places. Returns a function that closes them all.
 */
function limitHandshakes(server: ServerType, most: number): () => void {
  // Keyed by address, because after the handshake Node hands out another socket object for the same client.
  const waiting = new Map<string, Socket>();
  const clientOf = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress} ${remotePort}`;

  server.on('connection', (socket: Socket) => {
    const client = clientOf(socket);
    waiting.set(client, socket);
    socket.once('close', () => waiting.delete(client));
    if (waiting.size <= most) return;
    const [oldest] = waiting.values();
    oldest?.destroy();
  });
  server.on('secureConnection', (socket: Socket) => waiting.delete(clientOf(socket)));

  return () => {
    for (const socket of waiting.values()) socket.destroy();
  };
}

/** The open connections, each with the responses that are under way on it. The one used last comes last. */
type Connections = ReadonlyMap<Socket, ReadonlySet<ServerResponse>>;

/**
 * Tracks the connections that `event` announces, and keeps at most `maxConnections` open. The returned map stays up to
 * date. While `isStopping`, each new response closes its connection.
 */
function trackConnections(
  server: ServerType,
  event: 'connection' | 'secureConnection',
  maxConnections: number,
  isStopping: () => boolean,
): Connections {
  const connections = new Map<Socket, Set<ServerResponse>>();

  server.on(event, (socket: Socket) => {
    connections.set(socket, new Set());
    socket.once('close', () => connections.delete(socket));
    if (connections.size <= maxConnections) return;

    // Close the idle connection that was used least recently. If all others are busy, that is the new one.
    for (const [candidate, responses] of connections) {
      if (responses.size > 0) continue;
      connections.delete(candidate);
      candidate.destroy();
      return;
    }
  });

  // Note each response under its connection, and move that to the end. This must run before the app can answer.
  server.prependListener('request', ({ socket }: { socket: Socket }, response: ServerResponse) => {
    const responses = connections.get(socket) ?? new Set();
    connections.delete(socket);
    connections.set(socket, responses.add(response));
    if (isStopping()) response.shouldKeepAlive = false;
    response.once('close', () => responses.delete(response));
  });

  return connections;
}

/** Serves an app. Rejects when the address cannot be used. */
export async function listen(app: Pick<App, 'fetch'>, options: ListenOptions): Promise<Listening> {
  const { host, port, tls, maxConnections = MAX_CONNECTIONS } = options;
  const limits = { connectionsCheckingInterval: CHECK_INTERVAL_MS };

  // Ask for a client certificate, but accept a handshake without one. `requireClientCertificate` checks each review.
  const clients = { requestCert: tls?.ca !== undefined, rejectUnauthorized: false };

  // This package loads Node's `fetch`. At the top of the file, it would slow the start of commands that serve nothing.
  const { createAdaptorServer } = await import('@hono/node-server');
  const server = createAdaptorServer({
    fetch: closingAfterUnreadBody(clients.requestCert ? requireClientCertificate(app.fetch) : app.fetch),
    ...(tls
      ? { createServer: createTlsServer, serverOptions: { ...tls, ...TLS, ...clients, ...limits } }
      : { createServer, serverOptions: limits }),
  });

  if ('keepAliveTimeout' in server) {
    server.keepAliveTimeout = KEEP_ALIVE_MS;
    server.requestTimeout = REQUEST_MS;
    server.headersTimeout = HEADERS_MS;
  }
  const closeHandshakes = tls ? limitHandshakes(server, maxConnections) : () => {};

  let isStopping = false;
  const connections = trackConnections(
    server,
    tls ? 'secureConnection' : 'connection',
    maxConnections,
    () => isStopping,
  );
  const onClientError = clientErrorListener(KEEP_ALIVE_MS, (socket) => connections.get(socket) ?? []);
  server.on('clientError', onClientError);

  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen({ port, host, backlog: MAX_CONNECTIONS }, () => resolve());
  });

  const address = server.address() as AddressInfo;
  const shown = address.family === 'IPv6' ? `[${address.address}]` : address.address;

  return {
    url: `${tls ? 'https' : 'http'}://${shown}:${address.port}`,
    port: address.port,
    renew: (next) => {
      // Node takes an empty string for no certificate.
      if (next.cert === '' || next.key === '') throw new Error('a file is empty');
      if ('setSecureContext' in server) server.setSecureContext({ ...next, ...TLS });
    },

    stop(graceMs = GRACE_MS) {
      isStopping = true;
      return drain(server, connections, closeHandshakes, graceMs);
    },
  };
}

/** Closes the server as `Listening.stop` describes. After `graceMs`, busy connections are closed too. */
function drain(
  server: ServerType,
  connections: Connections,
  closeHandshakes: () => void,
  graceMs: number,
): Promise<void> {
  return new Promise((resolve) => {
    const cutOff = setTimeout(() => 'closeAllConnections' in server && server.closeAllConnections(), graceMs);
    // A response that keeps its connection open would keep the server open too.
    for (const responses of connections.values()) for (const response of responses) response.shouldKeepAlive = false;

    /** Stops accepting, closes the idle connections, and resolves once the busy ones have ended too. */
    const close = (): void => {
      server.close(() => {
        clearTimeout(cutOff);
        resolve();
      });
      closeHandshakes();
      for (const [socket, responses] of connections) if (responses.size === 0) socket.destroy();
    };

    if (connections.size === 0) return close();
    // An API server uses its idle connections one after the other. While it does, closing the next one could cut
    // off a review.
    const lingering = setTimeout(close, Math.min(LINGER_MS, graceMs));
    for (const socket of connections.keys()) socket.once('close', () => server.listening && lingering.refresh());
  });
}

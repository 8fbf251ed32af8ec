/** TLS connections through an HTTP proxy, with CONNECT (RFC 9110, 9.3.6). Node 20 has no support for proxies. */
import { EventEmitter } from 'node:events';
import { readFile } from 'node:fs/promises';
import type { ClientRequest } from 'node:http';
import { Agent } from 'node:https';
import { isIPv6, type Socket } from 'node:net';
import { unescape as percentDecode } from 'node:querystring';
import { type ConnectionOptions, connect, type TLSSocket } from 'node:tls';
import { RELEASE } from '#runtime/serve/release.ts';
import { proxyAddress, proxyFor } from './proxy-settings.ts';

/** Cloudflare challenges a client that sends none. */
export const USER_AGENT: string = `postern/${RELEASE}`;

const TUNNEL_TIMEOUT_MS = 10_000;

/**
 * Like `tls.connect`, but through the proxy if the host needs one. Resolves before the handshake. Rejects when the
 * proxy opens no tunnel.
 */
export async function connectTls(options: ConnectionOptions): Promise<TLSSocket> {
  const { host = '', port = 443, ca, timeout = 0 } = options;
  const proxy = proxyFor(host, Number(port));
  if (!proxy) return connect(options);
  // A proxy that inspects TLS presents its own certificate. Node ignores NODE_EXTRA_CA_CERTS for a connection that has
  // `ca`.
  const trust = ca === undefined ? {} : { ca: [ca, await extraAuthorities()].flat() };
  const socket = await openTunnel(proxy, host, Number(port));
  return connect({ ...options, ...trust, socket }).setTimeout(timeout);
}

/** Its options are those of Node's global agent. */
const AGENT: Agent = Object.assign(new Agent({ keepAlive: true, timeout: 5_000 }), {
  createConnection(options: ConnectionOptions, done: (error: Error | null, socket?: TLSSocket) => void): void {
    connectTls(options).then((socket) => done(null, socket), done);
  },
});

/** The agent for HTTPS requests that leave the cluster or the machine; `undefined` without `HTTPS_PROXY`. */
export function proxyAgent(): Agent | undefined {
  return proxyAddress() === '' ? undefined : AGENT;
}

/** Node has warned at its start if the file cannot be read. */
async function extraAuthorities(): Promise<string[]> {
  const path = process.env['NODE_EXTRA_CA_CERTS'];
  const pem = path && (await readFile(path, 'utf8').catch(() => ''));
  return pem ? [pem] : [];
}

/**
 * The library makes only the tunnel, and is not the agent of requests. As an agent, it would pass on a refusal of the
 * proxy as a response, whose 403 or 404 would be taken for the answer of the server.
 */
async function openTunnel(proxy: URL, host: string, port: number): Promise<Socket> {
  const { HttpsProxyAgent } = await import('https-proxy-agent');

  // The library would throw for a password with a bare `%`.
  const login = Buffer.from(percentDecode(`${proxy.username}:${proxy.password}`)).toString('base64');
  const headers = {
    'User-Agent': USER_AGENT,
    ...(proxy.username !== '' && { 'Proxy-Authorization': `Basic ${login}` }),
  };

  // The library reports the proxy's status as an event of the request.
  let status = 0;
  const request = new EventEmitter().on('proxyConnect', ({ statusCode }: { statusCode: number }) => {
    status = statusCode;
  });

  const timeout = new AbortController();
  const timer = setTimeout(() => timeout.abort(), TUNNEL_TIMEOUT_MS);
  try {
    const agent = new HttpsProxyAgent(proxy.origin, { headers, keepAlive: true, signal: timeout.signal });
    const socket = await agent.connect(request as ClientRequest, { host, port, secureEndpoint: false });
    if (status !== 200) throw new Error(`it answers ${status}`);
    return socket;
  } catch (error) {
    const target = `${isIPv6(host) ? `[${host}]` : host}:${port}`;
    const why = timeout.signal.aborted ? `no answer within ${TUNNEL_TIMEOUT_MS} ms` : (error as Error).message;
    throw new Error(`the proxy ${proxy.host} (HTTPS_PROXY) opens no tunnel to ${target}: ${why}`);
  } finally {
    clearTimeout(timer);
  }
}

/** A tunnel through an HTTP proxy, with CONNECT (RFC 9110, 9.3.6). */
import { EventEmitter } from 'node:events';
import type { ClientRequest } from 'node:http';
import { isIPv6, type Socket } from 'node:net';
import { unescape as percentDecode } from 'node:querystring';
import { HttpsProxyAgent } from 'https-proxy-agent';

const TUNNEL_TIMEOUT_MS = 10_000;

/**
 * The library makes only the tunnel, and is not the agent of requests. As an agent, it would pass on a refusal of the
 * proxy as a response, whose 403 or 404 would be taken for the answer of the server.
 */
export async function openTunnel(proxy: URL, host: string, port: number, userAgent: string): Promise<Socket> {
  // The library would throw for a password with a bare `%`.
  const login = Buffer.from(percentDecode(`${proxy.username}:${proxy.password}`)).toString('base64');
  const headers = {
    'User-Agent': userAgent,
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

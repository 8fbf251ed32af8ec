/** Puts TLS and a network delay in front of a bucket on loopback. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { createServer as createTlsServer } from 'node:tls';
import { selfSigned } from '#fleet/project/self-signed.ts';

export const ROUND_TRIP_MS = 30;

const tls = await selfSigned(['127.0.0.1'], Date.now());

/** Connects a socket to a port. Each chunk takes `delayMs`, in both directions. */
function relay(socket, port: number, delayMs: number) {
  const target = connect({ port, host: '127.0.0.1', noDelay: true });
  const later = (step) => (delayMs > 0 ? setTimeout(step, delayMs) : step());

  for (const [from, to] of [
    [socket, target],
    [target, socket],
  ]) {
    from.on('data', (chunk) => later(() => to.write(chunk)));
    from.on('error', () => to.destroy()).on('close', () => later(() => to.end()));
  }
}

async function listen(server) {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return server.address().port;
}

/** Resolves to the new endpoint. A new connection takes one round trip for TCP, and one for TLS. */
export async function startDistantStore(endpoint: string): Promise<string> {
  const bucketPort = Number(new URL(endpoint).port);
  const tlsPort = await listen(createTlsServer({ ...tls, noDelay: true }, (socket) => relay(socket, bucketPort, 0)));

  const distant = createServer({ noDelay: true }, async (socket) => {
    socket.on('error', () => undefined);
    await sleep(ROUND_TRIP_MS);
    relay(socket, tlsPort, ROUND_TRIP_MS / 2);
  });
  return `https://127.0.0.1:${await listen(distant)}`;
}

/** A TCP proxy on loopback whose connections share one bandwidth for their responses. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

const TICK_MS = 20;

/** Forwards to `targetPort`. Set `bytesPerSecond` at any time; `sentBytes` counts what has reached the clients. */
export async function startSlowLink(targetPort) {
  const queues = new Map();

  const server = createServer((client) => {
    const target = connect(targetPort, '127.0.0.1');
    queues.set(client, Buffer.alloc(0));
    client.pipe(target);
    target.on('data', (bytes) => queues.has(client) && queues.set(client, Buffer.concat([queues.get(client), bytes])));

    for (const socket of [client, target]) socket.on('error', () => undefined);
    client.on('close', () => queues.delete(client) && target.destroy());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');

  const timer = setInterval(() => {
    const waiting = [...queues].filter(([, bytes]) => bytes.length > 0);
    const share = Math.ceil((link.bytesPerSecond * TICK_MS) / 1000 / waiting.length);

    for (const [client, bytes] of waiting) {
      client.write(bytes.subarray(0, share));
      link.sentBytes += Math.min(share, bytes.length);
      queues.set(client, bytes.subarray(share));
    }
  }, TICK_MS);

  const link = {
    port: server.address().port,
    bytesPerSecond: 1e9,
    sentBytes: 0,
    close() {
      clearInterval(timer);
      server.close();
      for (const client of queues.keys()) client.destroy();
    },
  };
  return link;
}

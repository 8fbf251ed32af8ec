/** The network of an API server that cannot call out, as on AKS: it reaches Services of its own cluster, and nothing else. */
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';

/** `portOf` resolves to the local port behind a cluster IP, if there is one. Resolves to the flags for the API server, and how to stop. */
export async function startIsolation(folder, portOf, egresses = ['cluster', 'controlplane']) {
  const udsName = join(folder, 'egress.sock');
  const proxy = createServer().on('connect', async ({ url }, socket) => {
    socket.on('error', () => undefined);
    const port = await portOf(url.split(':')[0]).catch(() => undefined);
    if (port === undefined) return socket.end('HTTP/1.1 502 Bad Gateway\r\n\r\n');
    const pod = connect(port, '127.0.0.1', () => {
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      socket.pipe(pod).pipe(socket);
    }).on('error', () => socket.destroy());
  });
  await once(proxy.listen(udsName), 'listening');
  const connection = { proxyProtocol: 'HTTPConnect', transport: { uds: { udsName } } };
  const file = join(folder, 'egress.json');
  await writeFile(
    file,
    JSON.stringify({
      apiVersion: 'apiserver.k8s.io/v1beta1',
      kind: 'EgressSelectorConfiguration',
      egressSelections: egresses.map((name) => ({ name, connection })),
    }),
  );
  return { flags: { 'egress-selector-config-file': file }, stop: () => void proxy.close() };
}

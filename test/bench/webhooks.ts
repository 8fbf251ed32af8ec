/** The webhooks that benchmarks put behind an API server, each in a process of its own. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import type { CompiledPolicies } from '#engine/policy';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { type BundleStore, encodeBundle, publish } from '#runtime/bundle';
import { startLambda, startNode, startWorker } from '../e2e/platforms.ts';
import { namespace } from '../support/fixtures/manifests.ts';
import { putCluster, putFacts, TOKEN } from '../support/fixtures/served.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

export interface Webhook {
  readonly url: string;
  readonly certificate: string;
  readonly pid: number;
  stop(): Promise<unknown>;
}

/** As in a new project. */
const SETTINGS = { POSTERN_LOG_LEVEL: 'warn' };
const PATH = `/v1/clusters/bench/${TOKEN}`;

/** A script of this folder that takes a certificate and its key, and prints its port. */
export async function startScript(name: string): Promise<Webhook> {
  const folder = temporaryFolder('bench');
  const { cert, key } = await selfSigned(['127.0.0.1'], Date.now());
  const files = [join(folder, 'tls.crt'), join(folder, 'tls.key')] as const;
  await writeFile(files[0], cert);
  await writeFile(files[1], key);
  const child = spawn(process.execPath, [`test/bench/${name}`, ...files], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [port] = await once(child.stdout, 'data');
  await rm(folder, { recursive: true });
  return {
    url: `https://127.0.0.1:${Number(port)}${PATH}`,
    certificate: cert,
    pid: child.pid ?? 0,
    stop: async () => child.kill(),
  };
}

/** A built function with one cluster. `nodeBuild` is the folder of another build of the Node server. */
export async function startPostern(
  platform: 'node' | 'worker' | 'lambda',
  compiled: CompiledPolicies,
  nodeBuild?: string,
): Promise<Webhook> {
  const node: typeof startNode = (settings) => startNode(settings, nodeBuild);
  const start = { node, worker: startWorker, lambda: startLambda }[platform];
  const { store, listening, stop } = await start(SETTINGS);
  await fill(store, compiled);
  const { port, certificate, pid } = listening;
  return { url: `https://127.0.0.1:${port}${PATH}`, certificate, pid, stop };
}

async function fill(store: BundleStore, compiled: CompiledPolicies): Promise<void> {
  const time = new Date().toISOString();
  await publish(store, 'stable', await encodeBundle({ compiled }), time);
  await putFacts(store, 'bench', { time, namespaces: [namespace('shop'), namespace('default')], params: {} });
  await putCluster(store, 'bench', [TOKEN], { facts: { source: 'snapshot' } });
}

/** The same webhook behind a network with this round-trip time. */
export async function atDistance(webhook: Webhook, milliseconds: number): Promise<Webhook> {
  const url = new URL(webhook.url);
  const port = Number(url.port);
  const forward = (from: Socket, to: Socket): void => {
    from.on('data', (bytes) => setTimeout(() => to.write(bytes), milliseconds / 2));
    from.on('close', () => setTimeout(() => to.end(), milliseconds / 2));
    from.on('error', () => undefined);
  };
  const proxy = createServer({ noDelay: true }, (client) => {
    const server = connect({ port, host: '127.0.0.1', noDelay: true });
    forward(client, server);
    forward(server, client);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  url.port = String((proxy.address() as AddressInfo).port);
  return { ...webhook, url: url.href, stop: async () => proxy.close() };
}

/** The webhooks that benchmarks put behind an API server, each in processes of its own. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { join, resolve } from 'node:path';
import type { CompiledPolicies } from '#engine/policy';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { type BundleStore, encodeBundle, publish } from '#runtime/bundle';
import { signed, startNode, TRUST } from '../e2e/platforms.ts';
import { startLambdaHost } from '../hosts/lambda.ts';
import { packagedFunction } from '../hosts/lambda-archive.ts';
import { startWorkerHost } from '../hosts/worker.ts';
import { namespace } from '../support/fixtures/manifests.ts';
import { putCluster, putFacts, TOKEN } from '../support/fixtures/served.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

export const HOST_NAMES = { node: 'Node', worker: 'Worker', lambda: 'Lambda' };
export type Host = keyof typeof HOST_NAMES;

export interface Webhook {
  readonly url: string;
  readonly certificate: string;
  /** Lambda has a process for each instance. */
  pids(): readonly number[];
  stop(): Promise<unknown>;
}

/** As in a new project. */
const SETTINGS = { POSTERN_LOG_LEVEL: 'warn', POSTERN_VIOLATIONS: 'true' };
const PATH = `/v1/clusters/bench/${TOKEN}`;
const EMPTY = resolve('test/bench/empty');

/** Starts a handler that only parses a review and allows it. That is the least that a webhook can cost on its host. */
export function startEmpty(host: Host): Promise<Webhook> {
  if (host === 'node') return startEmptyServer();
  return host === 'worker' ? startOnWorkers(EMPTY) : startOnLambda({ task: EMPTY, Handler: 'index.handler' });
}

async function startEmptyServer(): Promise<Webhook> {
  const folder = temporaryFolder('bench');
  const { cert, key } = await selfSigned(['127.0.0.1'], Date.now());
  const files = [join(folder, 'tls.crt'), join(folder, 'tls.key')] as const;
  await writeFile(files[0], cert);
  await writeFile(files[1], key);
  const child = spawn(process.execPath, [join(EMPTY, 'node.mjs'), ...files], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [port] = await once(child.stdout, 'data');
  await rm(folder, { recursive: true });
  return {
    url: `https://127.0.0.1:${Number(port)}${PATH}`,
    certificate: cert,
    pids: () => [child.pid],
    stop: async () => child.kill(),
  };
}

/** Starts the function of the build in `dist`, with one cluster. */
export async function startPostern(host: Host, compiled: CompiledPolicies, dist = 'dist'): Promise<Webhook> {
  const start = {
    node: () => startOnNode(join(dist, 'node')),
    worker: () => startOnWorkers(join(dist, 'worker')),
    lambda: async () =>
      startOnLambda({ ...(await packagedFunction()), task: resolve(dist), Handler: 'lambda/index.handler' }),
  }[host];

  const { store, ...webhook } = await start();
  await fill(store, compiled);
  return webhook;
}

async function startOnNode(code: string) {
  const { store, listening, stop } = await startNode(SETTINGS, code);
  const { port, certificate, pid } = listening;
  return { url: `https://127.0.0.1:${port}${PATH}`, certificate, pids: () => [pid], stop, store };
}

async function startOnWorkers(code: string) {
  return deploy(await startWorkerHost({ isolates: 1 }), code);
}

async function startOnLambda(code) {
  return deploy(await startLambdaHost(), code);
}

async function deploy(host, code) {
  await host.deploy({ ...SETTINGS, ...TRUST }, code);
  await host.warm?.();

  const { url, certificate, pids, stop, store } = host;
  return { url: `${url}${PATH}`, certificate, pids, stop, store: signed(store) };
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

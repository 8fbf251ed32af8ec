/**
 * `npm run bench -- sender [pods...]`, after a build, on Linux: the memory of the sender as its Pod runs it. It keeps all Pods for a look-up,
 * audits them by the shipped policies, and stores that and an inventory through the function, while a Pod is added twice a second.
 * The longest pause between two snapshots shows how much the audit delays facts.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { compilePolicies } from '#compiler/compile';
import { selfSigned } from '#fleet/project/self-signed.ts';
import {
  clusterKey,
  createSigningKey,
  encodeCluster,
  inventoryKey,
  publish,
  readSigningKey,
  signedStore,
} from '#runtime/bundle';
import { scopeOf } from '#runtime/facts';
import { createApp, createDecider } from '#runtime/serve';
import { listen } from '#runtime/serve/node';
import { memoryStore } from '#runtime/store/memory.ts';
import { build } from '../support/fixtures/manifests.ts';
import { shippedDocuments, shippedForPods } from '../support/fixtures/shipped.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { startListServer } from './audit-cluster.ts';
import { sized } from './size.ts';

/** Half of the memory limit of its Deployment. */
const LIMIT_MIB = 256;
/** Snapshots after the audit, so that a slow leak would show. */
const LATER_SNAPSHOTS = sized(10, 1);

const names = shippedForPods((text) => !/images\.(?:verif|attest|inScope|digest)/.test(text));
const documents = shippedDocuments([...new Set([...names, 'protect-pods-from-exec'])]);
const { bundle } = await build(documents.map(({ object }) => object));
const { compiled } = compilePolicies(documents);
const lookups = compiled && scopeOf(compiled).lookups?.filter(({ resource }) => resource === 'pods');
if (!lookups?.length) throw new Error('no policy looks up Pods');
const facts = { namespaces: true, access: false, params: [], lookups };

async function measure(pods: number, folder: string): Promise<void> {
  const [signer, pem] = [await readSigningKey(await createSigningKey()), await createSigningKey()];
  const store = signedStore(memoryStore(), { trusted: [signer.publicKey], signer });
  await publish(store, 'stable', bundle, new Date().toISOString());
  const cluster = encodeCluster({
    channel: 'stable',
    tokens: [`sha256-${'0'.repeat(64)}`],
    keys: [(await readSigningKey(pem)).publicKey],
    facts: { source: 'snapshot' },
    routings: [{ routing: 'routing', revision: 1, digest: bundle.digest, facts }],
    connection: { audit: true, inventory: true },
  });
  await store.putIfAbsent(clusterKey('prod'), cluster);
  const tls = await selfSigned(['127.0.0.1'], Date.now());
  // Of 10 objects, 9 are Pods.
  const api = await startListServer(Math.ceil(pods / 18) * 20, false, tls);
  const app = createApp({ store, decider: createDecider(), log: console.error });
  const server = await listen(app, { host: '127.0.0.1', port: 0 });
  const settings = JSON.stringify({ store: server.url, url: server.url, publicKeys: [signer.publicKey] });
  const files = { 'postern.yaml': settings, 'signing-key.pem': pem, 'ca.crt': tls.cert, token: 'token' };
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
  const env = {
    KUBERNETES_SERVICE_HOST: '127.0.0.1',
    KUBERNETES_SERVICE_PORT: String(api.port),
    POSTERN_SERVICE_ACCOUNT_DIR: folder,
    POSTERN_CLUSTER_KEY: join(folder, 'signing-key.pem'),
  };
  const command = [resolve('dist/postern.mjs'), 'facts', 'watch', 'prod', '--context=', `--project=${folder}`];
  const [started, child] = [performance.now(), spawn(process.execPath, command, { env })];
  let log = '';
  const sentAt: number[] = [];
  child.stderr.on('data', (chunk: Buffer) => {
    log += chunk;
    if (chunk.includes('sent facts of prod')) sentAt.push(performance.now());
  });

  // On a busy machine, the first snapshot does not wait for the end of a long list.
  const hasFailed = (): boolean => /postern: (?!pods are still being listed)/.test(log);
  const snapshotsIn = (text = ''): number => text.split('sent facts of prod').length - 1;
  while (snapshotsIn(log.split('audited prod')[1]) < LATER_SNAPSHOTS) {
    if (child.exitCode !== null || hasFailed()) break;
    api.addPod();
    await sleep(500);
  }
  const status = await readFile(`/proc/${child.pid}/status`, 'utf8').catch(() => '');
  const peak = Math.round(Number(/VmHWM:\s+(\d+)/.exec(status)?.[1]) / 1024);
  if (child.kill()) await once(child, 'close');
  api.close();
  await server.stop();
  if (hasFailed()) throw new Error(log);
  if ((await store.list(inventoryKey('prod'))).length === 0) throw new Error('the sender stored no inventory');
  const seconds = Math.round((performance.now() - started) / 1000);
  const [audit] = /audited prod.*/.exec(log) ?? [];
  const pauses = sentAt.slice(1).map((time, index) => time - sentAt[index]);
  console.log({
    pods,
    'peak MiB': peak,
    seconds,
    snapshots: snapshotsIn(log),
    'longest pause, s': (Math.max(0, ...pauses) / 1000).toFixed(1),
    listings: api.podListings(),
    audit,
  });

  if (!(peak < LIMIT_MIB)) process.exitCode = 1;
}

const scratch = temporaryFolder('bench-sender');
try {
  const sizes = process.argv.slice(2);
  for (const pods of sizes.length > 0 ? sizes : ['3000', '30000']) await measure(Number(pods), scratch);
} finally {
  await rm(scratch, { recursive: true });
}

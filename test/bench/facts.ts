/**
 * `npm run bench -- facts [namespaces] [<other dist>]`, after a build, on Linux: what one change of a large cluster costs the
 * sender and the Node server, and how soon it counts. A new namespace comes every two seconds, and a compliant Pod right
 * after it. Another build gets the same changes at the same time.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { narrowScopeOf } from '#fleet/operations/bundles/narrow-scope.ts';
import { selfSigned } from '#fleet/project/self-signed.ts';
import {
  clusterKey,
  createSigningKey,
  digestOf,
  encodeCluster,
  publish,
  readSigningKey,
  signedStore,
  toBytes,
} from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { build, policy, withParam } from '../support/fixtures/manifests.ts';
import { review, TOKEN } from '../support/fixtures/served.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { cpuTime, median } from './measuring.ts';
import { sized } from './size.ts';
import { startTenantCluster } from './tenant-cluster.ts';

/** Enough for the sender to write a new base at 5,000 namespaces, so that the average includes its cost. */
const CHANGES = sized(100, 1);
const LABELS = sized(9, 1);
const EVERY_MS = 2_000;
const LONGEST_MS = 120_000;

const resources = ['pods'];
const { compiled, bundle } = await build([
  policy('label', "!('frozen' in namespaceObject.metadata.labels)", { resources }),
  policy('param', 'int(params.data.limit) > 0', { resources, ...withParam({ name: 'limits' }) }),
  policy('right', "authorizer.requestResource.check('create').allowed()", { resources }),
  policy(
    'lookup',
    "resource.List('networking.k8s.io/v1', 'networkpolicies', request.namespace).items.exists(one, 'Ingress' in one.spec.policyTypes)",
    { resources },
  ),
]);

const [namespaces = '5000', other] = process.argv.slice(2);
const scratch = temporaryFolder('bench-facts');
const tls = await selfSigned(['127.0.0.1'], Date.now());
const api = await startTenantCluster(Number(namespaces), tls);
const stops = [api.close];

function run(args: readonly string[], env: object) {
  const child = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'ignore'] });
  stops.push(() => child.kill('SIGKILL'));
  return child;
}

/** Counts the bytes that the sender sends to the function. */
async function startCounter(port: number) {
  const counter = { bytes: 0, url: '' };
  const server = createServer((client) => {
    const upstream = connect(port, '127.0.0.1').on('error', () => client.destroy());
    client
      .on('error', () => upstream.destroy())
      .on('data', ({ length }) => Object.assign(counter, { bytes: counter.bytes + length }));
    client.pipe(upstream).pipe(client);
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return Object.assign(counter, { url: `http://127.0.0.1:${server.address().port}` });
}

async function startPair(dist: string, folder: string) {
  const [signer, pem] = [await readSigningKey(await createSigningKey()), await createSigningKey()];
  const store = signedStore(fileStore(join(folder, 'store')), { trusted: [signer.publicKey], signer });
  await publish(store, 'stable', bundle, new Date().toISOString());
  const cluster = {
    channel: 'stable',
    tokens: [await digestOf(toBytes(TOKEN))],
    keys: [(await readSigningKey(pem)).publicKey],
    facts: { source: 'snapshot', maxAgeSeconds: 300 },
    routings: [
      { routing: 'routing', revision: 1, digest: bundle.digest, facts: narrowScopeOf(compiled), legacy: true },
    ],
  };
  await store.putIfAbsent(clusterKey('prod'), encodeCluster(cluster));

  const server = run([join(dist, 'node/index.mjs')], {
    POSTERN_STORE: join(folder, 'store'),
    POSTERN_PUBLIC_KEYS: signer.publicKey,
    POSTERN_HOST: '127.0.0.1',
    POSTERN_PORT: '0',
    POSTERN_LOG_LEVEL: 'error',
  });
  const [line] = await once(createInterface(server.stdout), 'line');
  const { url } = JSON.parse(line);
  const counter = await startCounter(Number(new URL(url).port));

  const settings = JSON.stringify({ store: counter.url, url: counter.url, publicKeys: [signer.publicKey] });
  const files = { 'postern.yaml': settings, 'signing-key.pem': pem, 'ca.crt': tls.cert, token: 'token' };
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
  const sender = run([join(dist, 'postern.mjs'), 'facts', 'watch', 'prod', '--context=', `--project=${folder}`], {
    KUBERNETES_SERVICE_HOST: '127.0.0.1',
    KUBERNETES_SERVICE_PORT: String(api.port),
    POSTERN_SERVICE_ACCOUNT_DIR: folder,
    POSTERN_CLUSTER_KEY: join(folder, 'signing-key.pem'),
  });

  return {
    dist,
    senderPid: sender.pid,
    usage: () => ({ kB: counter.bytes / 1000, sender: cpuTime(sender.pid), function: cpuTime(server.pid) }),
    /** `undefined` for a request that was not decided. */
    async admits(namespace: string) {
      const body = review({
        namespace,
        object: { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web', namespace } },
      });
      const headers = { 'content-type': 'application/json' };
      const reply = await fetch(`${url}/v1/clusters/prod/${TOKEN}/validate?timeout=5s`, {
        method: 'POST',
        headers,
        body,
      });
      return (await reply.json()).response?.allowed;
    },
  };
}

/** Resolves to the seconds that it took. */
async function until(isDone: () => Promise<boolean>): Promise<number> {
  const started = performance.now();
  while (!(await isDone())) {
    if (performance.now() - started > LONGEST_MS) throw new Error('the change does not count');
    await sleep(100);
  }
  return (performance.now() - started) / 1000;
}

try {
  const pairs = [];
  for (const [index, dist] of [resolve('dist'), ...(other ? [resolve(other)] : [])].entries()) {
    await mkdir(join(scratch, String(index)));
    pairs.push(await startPair(dist, join(scratch, String(index))));
  }
  for (const pair of pairs) await until(() => pair.admits('n0'));
  await sleep(sized(10_000, 0));

  const before = pairs.map((pair) => pair.usage());
  const rounds = [];
  for (let change = 0; change < CHANGES; change++) {
    api.addTenant(`new-${change}`);
    rounds.push(Promise.all(pairs.map((pair) => pair.admits(`new-${change}`))));
    await sleep(EVERY_MS);
  }
  const verdicts = await Promise.all(rounds);
  const after = pairs.map((pair) => pair.usage());

  const delays = [];
  for (let index = 0; index < LABELS; index++) {
    api.label(`n${index}`, { frozen: 'yes' });
    delays.push(await Promise.all(pairs.map((pair) => until(async () => (await pair.admits(`n${index}`)) === false))));
  }

  const rows = await Promise.all(
    pairs.map(async ({ dist, senderPid }, at) => {
      const each = (what) => Math.round((after[at][what] - before[at][what]) / CHANGES);
      const status = await readFile(`/proc/${senderPid}/status`, 'utf8');
      return {
        build: dist,
        'kB a change': each('kB'),
        'CPU ms: sender': each('sender'),
        function: each('function'),
        'new Pods right': `${verdicts.filter((round) => round[at]).length} of ${CHANGES}`,
        'a label counts after, s': median(delays.map((round) => round[at])).toFixed(1),
        'at most': Math.max(...delays.map((round) => round[at])).toFixed(1),
        "sender's peak MiB": Math.round(Number(/VmHWM:\s+(\d+)/.exec(status)?.[1]) / 1024),
      };
    }),
  );
  console.table(rows);
} finally {
  for (const stop of stops) stop();
  await rm(scratch, { recursive: true });
}
process.exit(0);

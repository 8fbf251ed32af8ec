/**
 * `npm run bench -- audit <part>`, after a build, on Linux with kubectl:
 *
 * - `scan [objects...]`: time and memory of the sender's audit. `distinct [objects...]`: the same when no two Pods share a template.
 * - `report [formats...]`: `postern report` over 300 audits, beside reading and parsing them.
 * - `kyverno <folder>`: the rate beside `kyverno apply --cluster`, which must be on the PATH. The folder has etcd, kube-apiserver and kubectl.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { writeYaml } from '#compiler/manifest';
import { storeAudit } from '#fleet/operations/audit/document.ts';
import { nextHistory } from '#fleet/operations/audit/history.ts';
import {
  auditKey,
  clusterKey,
  createSigningKey,
  encodeCluster,
  publish,
  readSigningKey,
  signedStore,
} from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { startCluster } from '../cluster/harness/cluster.ts';
import { testIo } from '../support/fake-io.ts';
import { build } from '../support/fixtures/manifests.ts';
import { shippedDocuments, shippedForPods } from '../support/fixtures/shipped.ts';
import { runPostern } from '../support/run-postern.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { barePod, NAMESPACES, startListServer, teamNamespace } from './audit-cluster.ts';
import { sized } from './size.ts';

const folder = temporaryFolder('bench-audit');
const pem = await createSigningKey();
const signer = await readSigningKey(pem);
const store = signedStore(fileStore(join(folder, 'store')), { trusted: [signer.publicKey], signer });
const [part = 'scan', ...rest] = process.argv.slice(2);
/** None needs a registry. Beside Kyverno, they only validate and need no param, so that it runs the same files. */
const LEFT_OUT =
  part === 'kyverno' ? /paramKind|images\.|MutatingAdmissionPolicy/ : /images\.(?:verif|attest|inScope|digest)/;
const names = shippedForPods((text) => !LEFT_OUT.test(text));
const manifests = shippedDocuments(names).map(({ object }) => object);
const { bundle } = await build(manifests);
await publish(store, 'stable', bundle, new Date().toISOString());
await writeFile(join(folder, 'policies.yaml'), writeYaml(manifests.map((object) => ({ object, comments: [] }))));
const settings = { store: 'store', publicKeys: [signer.publicKey], policies: ['policies.yaml'] };
await writeFile(join(folder, 'postern.yaml'), JSON.stringify(settings));

function connect(name: string): Promise<unknown> {
  const cluster = { channel: 'stable', tokens: [`sha256-${'0'.repeat(64)}`], connection: { audit: true } };
  return store.putIfAbsent(clusterKey(name), encodeCluster(cluster));
}

function readProcess(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, 'utf8');
  } catch {
    return '';
  }
}

/** Runs a program, and reads its memory and processor time, with those of its children, every 20 ms. */
async function measure([program = '', ...args]: readonly string[], kubeconfig: string) {
  const env = { ...process.env, HOME: folder, KUBECONFIG: kubeconfig, POSTERN_SIGNING_KEY: pem };
  const [started, child] = [performance.now(), spawn(program, args, { cwd: folder, env })];
  const megabytes = (pid: unknown, field: string): number =>
    Number(new RegExp(`${field}:\\s+(\\d+)`).exec(readProcess(`${pid}/status`))?.[1] ?? 0) / 1024;
  let [text, peak, withChildren, ticks] = ['', 0, 0, 0];
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => {
      text = `${text}${chunk}`.slice(-2_000);
    });
  const timer = setInterval(() => {
    const children = readProcess(`${child.pid}/task/${child.pid}/children`).split(' ').filter(Boolean);
    // Between fork and exec, a child shows the memory of its parent.
    const tools = children.filter((pid) => readProcess(`${pid}/comm`).startsWith('kubectl'));
    peak = Math.max(peak, megabytes(child.pid, 'VmHWM'));
    withChildren = Math.max(
      withChildren,
      [child.pid, ...tools].reduce<number>((sum, pid) => sum + megabytes(pid, 'VmRSS'), 0),
    );
    // proc(5): utime, stime, cutime and cstime, in hundredths of a second.
    const times = readProcess(`${child.pid}/stat`).split(' ').slice(13, 17);
    ticks = Math.max(
      ticks,
      times.reduce((sum, one) => sum + Number(one), 0),
    );
  }, 20);
  await once(child, 'close');
  clearInterval(timer);
  const seconds = Math.round((performance.now() - started) / 100) / 10;
  const said = text.trim().split('\n').at(-1);
  return { seconds, 'CPU s': ticks / 100, MB: Math.round(peak), 'with kubectl': Math.round(withChildren), said };
}

const PUSH = [process.execPath, resolve('dist/postern.mjs'), 'facts', 'push', 'prod'];

async function scan(sizes: readonly string[], areDistinct: boolean): Promise<void> {
  await connect('prod');
  for (const objects of (sizes.length > 0 ? sizes : ['10000', '100000']).map(Number)) {
    const server = await startListServer(objects, areDistinct);
    const kubeconfig = join(folder, 'kubeconfig');
    const clusters = [{ name: 'prod', cluster: { server: server.url } }];
    await writeFile(
      kubeconfig,
      JSON.stringify({ clusters, contexts: [{ name: 'prod', context: { cluster: 'prod' } }] }),
    );
    const measured = await measure(PUSH, kubeconfig);
    server.close();
    const { judged } = JSON.parse(
      String(gunzipSync(unsigned(await readFile(join(folder, 'store', auditKey('prod')))))),
    );
    console.log({ policies: names.length, objects, judged, ...measured });
  }
}

function unsigned(bytes: Buffer): Buffer {
  return bytes.subarray(bytes.indexOf('\n') + 1);
}

async function report(formats: readonly string[]): Promise<void> {
  const clusters = Array.from({ length: sized(300, 2) }, (_, at) => `cluster-${at}`);
  const now = testIo().now();
  for (const [offset, cluster] of clusters.entries()) {
    const findings = Array.from({ length: 1_000 }, (_, at) => ({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      namespace: `team-${(at + offset) % NAMESPACES}`,
      name: `app-${at + offset}`,
      policy: names[at % names.length] ?? '',
      check: `check-${at % 3}`,
      result: at % 4 === 0 ? ('denied' as const) : ('warned' as const),
      message: `container app: image registry.example.com/app-${at + offset}:latest has no fixed version, write a tag or a digest`,
    }));
    const owners = Array.from({ length: NAMESPACES }, (_, at) => [`team-${at}`, `owner-${at % 40}`] as const);
    const found = { time: new Date(now).toISOString(), findings, gaps: [] };
    const { namespaces, days } = nextHistory(undefined, found);
    const month = Array.from({ length: 30 }, (_, at) =>
      new Date(now - (29 - at) * 86_400_000).toISOString().slice(0, 10),
    );
    const history = { namespaces, days: month.flatMap((day) => days.map((one) => ({ ...one, day }))) };
    const view = { digest: bundle.digest, labels: {}, excluded: ['kube-system', 'kube-node-lease'] };
    await connect(cluster);
    await storeAudit(store, cluster, { ...found, revision: 1, view, objects: 10_000, judged: 1_500, owners, history });
  }
  const parse = async (): Promise<unknown> => {
    const all = [];
    for (const name of clusters)
      all.push(JSON.parse(String(gunzipSync(unsigned(await readFile(join(folder, 'store', auditKey(name))))))));
    return all;
  };
  const command = (format: string) => async (): Promise<void> => {
    const { code, err } = await runPostern(['report', '-C', folder, '-o', format]);
    if (code !== 0) throw new Error(err);
  };
  const cpuMs = async (run: () => Promise<unknown>): Promise<number> => {
    const before = process.cpuUsage();
    await run();
    const { user, system } = process.cpuUsage(before);
    return Math.round((user + system) / 1000);
  };
  for (const format of formats.length > 0 ? formats : ['text', 'text', 'text', 'prometheus', 'json', 'html']) {
    const [parsing, reporting] = [await cpuMs(parse), await cpuMs(command(format))];
    console.log(`${format}: ${reporting} ms of CPU, parsing ${parsing} ms: ${(reporting / parsing).toFixed(1)} times`);
  }
}

/** All Pods differ, so both tools judge every one. */
async function kyverno(programs: string, pods: number): Promise<void> {
  const cluster = await startCluster(programs);
  try {
    const items = [
      ...Array.from({ length: NAMESPACES }, (_, at) => teamNamespace(at)),
      ...Array.from({ length: pods }, (_, at) => barePod(at)),
    ];
    await cluster.kubectl(
      ['create', '--validate=false', '-f', '-'],
      JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    );
    await connect('prod');
    for (const command of [PUSH, ['kyverno', 'apply', 'policies.yaml', '--cluster', '--context', 'prod']]) {
      const measured = await measure(command, cluster.kubeconfig);
      console.log({
        policies: names.length,
        pods,
        'Pods a CPU second': Math.round(pods / measured['CPU s']),
        ...measured,
      });
    }
  } finally {
    await cluster.stop();
  }
}

try {
  if (part === 'report') await report(rest);
  else if (part === 'kyverno') await kyverno(rest[0] ?? '', Number(rest[1] ?? 1_000));
  else await scan(rest, part === 'distinct');
} finally {
  await rm(folder, { recursive: true });
}

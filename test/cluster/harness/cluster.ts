/** A real API server with its etcd on the loopback interface, with empty data. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { generateKeyPairSync, randomInt } from 'node:crypto';
import { cp, open, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { connect } from '../../compiler/webhook/api-client.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

export interface ClusterAccess {
  readonly url: string;
  /** The certificate that it serves with, in PEM. */
  readonly certificate: string;
  /** Path of a kubeconfig with the contexts `admin` and `prod`, which may do everything, and `jane`. */
  readonly kubeconfig: string;
  /** Runs kubectl. Rejects with what it wrote to standard error. */
  kubectl(args: readonly string[], input?: string): Promise<string>;
  stop(): Promise<void>;
}

export interface Cluster extends ClusterAccess {
  /** The URL for clients of its etcd. */
  readonly etcd: string;
  /** The flags of its API server. */
  readonly flags: Readonly<Record<string, string>>;
  /** Process ids, by the name of the program. */
  readonly processes: Readonly<Record<string, number>>;
  /**
   * Starts another program of the folder. It runs where `kubeconfig`, `tls.crt` and `tls.key` are, writes a log there, and ends with the
   * cluster.
   */
  start(name: string, flags: Readonly<Record<string, string>>, env?: Readonly<Record<string, string>>): Promise<void>;
  /** What the API server has logged since its last start. */
  log(): Promise<string>;
  /** Kills the API server and starts it again on the same data, as an upgrade does. Rejects if it does not get ready. */
  restart(): Promise<void>;
  /** Copies the data of etcd. The result stops etcd and the API server, and starts both on that copy. */
  backUp(): Promise<() => Promise<void>>;
}

const START_TIMEOUT_MS = 120_000;

/** Starts the programs of a folder (`clusterPrograms`), the API server with further flags. Resolves when the API server is ready. */
export async function startCluster(
  programs: string,
  serverFlags: Readonly<Record<string, string>> = {},
): Promise<Cluster> {
  const folder = temporaryFolder('cluster');
  const file = (name: string): string => join(folder, name);
  const [port, client, peer] = await Promise.all([freePort(), freePort(), freePort()]);
  const url = `https://127.0.0.1:${port}`;

  const { privateKey } = generateKeyPairSync('ec', {
    namedCurve: 'P-256',
    privateKeyEncoding: { type: 'sec1', format: 'pem' },
    publicKeyEncoding: { type: 'spki', format: 'pem' },
  });
  await writeFile(file('service-accounts.key'), privateKey);
  await writeFile(file('tokens.csv'), 'admin,admin,1,"system:masters"\njane,jane,2,"developers"\n');
  const { cert, key } = await selfSigned(['127.0.0.1'], Date.now());
  await writeFile(file('tls.crt'), cert);
  await writeFile(file('tls.key'), key);
  await writeFile(file('kubeconfig'), kubeconfig(url, cert));

  const children: ChildProcess[] = [];
  const processes: Record<string, number> = {};
  const start: Cluster['start'] = async (name, flags, env = {}) => {
    const log = await open(file(`${basename(name)}.log`), 'w');
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
    const child = spawn(join(programs, name), args, {
      stdio: ['ignore', log.fd, log.fd],
      cwd: folder,
      env: { ...process.env, ...env },
    });
    children.push(child);
    processes[name] = child.pid ?? 0;
    await log.close();
  };
  const stop = async (): Promise<void> => {
    await Promise.all(children.map(ended));
    await rm(folder, { recursive: true, force: true });
  };

  const etcdFlags = {
    'data-dir': file('etcd'),
    'listen-client-urls': `http://127.0.0.1:${client}`,
    'advertise-client-urls': `http://127.0.0.1:${client}`,
    'listen-peer-urls': `http://127.0.0.1:${peer}`,
    'initial-advertise-peer-urls': `http://127.0.0.1:${peer}`,
    'initial-cluster': `default=http://127.0.0.1:${peer}`,
    'unsafe-no-fsync': 'true',
    'log-level': 'error',
  };
  await start('etcd', etcdFlags);
  const apiServerFlags = {
    'etcd-servers': `http://127.0.0.1:${client}`,
    'bind-address': '127.0.0.1',
    'advertise-address': '127.0.0.1',
    'endpoint-reconciler-type': 'none',
    'secure-port': String(port),
    'tls-cert-file': file('tls.crt'),
    'tls-private-key-file': file('tls.key'),
    'service-account-issuer': 'https://kubernetes.default.svc',
    'service-account-key-file': file('service-accounts.key'),
    'service-account-signing-key-file': file('service-accounts.key'),
    'token-auth-file': file('tokens.csv'),
    'authorization-mode': 'RBAC',
    'service-cluster-ip-range': '10.0.0.0/24',
    // These addresses are not on this machine. With this flag, a webhook behind a Service is called at its endpoints, and never at the
    // address of the Service. A server with an egress proxy opens no connection itself, so it may ask the proxy for that address.
    'enable-aggregator-routing': String(!('egress-selector-config-file' in serverFlags)),
    'disable-admission-plugins': 'ServiceAccount',
    'allow-privileged': 'true',
    ...serverFlags,
  };

  const log = (): Promise<string> => readFile(file('kube-apiserver.log'), 'utf8');
  const startApiServer = async (): Promise<ChildProcess> => {
    await start('kube-apiserver', apiServerFlags);
    const server = children.at(-1) as ChildProcess;
    const started = performance.now();
    while (!(await isReady(url))) {
      if (performance.now() - started > START_TIMEOUT_MS || children.some(({ exitCode }) => exitCode !== null)) {
        const last = (await log()).trim().split('\n').at(-1);
        await stop();
        throw new Error(`the API server did not start: ${last}`);
      }
      await sleep(250);
    }
    return server;
  };
  let apiServer = await startApiServer();
  const restart = async (): Promise<void> => {
    await ended(apiServer);
    apiServer = await startApiServer();
  };
  const backUp: Cluster['backUp'] = async () => {
    const etcd = children.findLast(({ pid }) => pid === processes['etcd']) as ChildProcess;
    etcd.kill('SIGSTOP');
    await cp(file('etcd'), file('backup'), { recursive: true });
    etcd.kill('SIGCONT');
    return async () => {
      await Promise.all([apiServer, etcd].map(ended));
      await rm(file('etcd'), { recursive: true });
      await rename(file('backup'), file('etcd'));
      await start('etcd', etcdFlags);
      apiServer = await startApiServer();
    };
  };
  return {
    url,
    certificate: cert,
    kubeconfig: file('kubeconfig'),
    etcd: apiServerFlags['etcd-servers'],
    flags: apiServerFlags,
    processes,
    kubectl: kubectlWith(programs, file('kubeconfig')),
    start,
    log,
    restart,
    backUp,
    stop,
  };
}

export function kubectlWith(programs: string, kubeconfig: string): Cluster['kubectl'] {
  return (args, input = '') =>
    new Promise((resolve, reject) => {
      const all = [`--kubeconfig=${kubeconfig}`, `--cache-dir=${kubeconfig}.cache`, ...args];
      const child = execFile(join(programs, 'kubectl'), all, { maxBuffer: 2 ** 26 }, (error, stdout, stderr) => {
        if (error) reject(new Error(stderr.trim() || error.message));
        else resolve(stdout);
      });
      child.stdin?.end(input);
    });
}

function isReady(url: string): Promise<boolean> {
  const api = connect({ url, token: 'admin' });
  return api
    .send('GET', 'readyz')
    .then(({ status }) => status === 200)
    .catch(() => false)
    .finally(api.close);
}

function ended(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return Promise.resolve();
  return new Promise((resolve) => {
    child.once('exit', () => resolve());
    child.kill('SIGKILL');
  });
}

const PORTS_EACH = 1_500;
/** Below the ports that the system hands out, and apart for each of Vitest's workers, so nothing takes one before its server starts. */
const FIRST_PORT = 20_000 + (Number(process.env['VITEST_POOL_ID'] ?? 0) % 8) * PORTS_EACH;
let portsTaken = randomInt(PORTS_EACH);

/** A port that is free now. */
export async function freePort(): Promise<number> {
  for (let tries = 0; tries < PORTS_EACH; tries++) {
    const port = FIRST_PORT + (portsTaken++ % PORTS_EACH);
    const isFree = await new Promise<boolean>((resolve) => {
      const server = createServer().once('error', () => resolve(false));
      server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
    });
    if (isFree) return port;
  }
  throw new Error(`no port from ${FIRST_PORT} on is free`);
}

function kubeconfig(url: string, certificate: string): string {
  const authority = Buffer.from(certificate).toString('base64');
  const users = ['admin', 'jane'];
  const contexts = { admin: 'admin', prod: 'admin', jane: 'jane' };
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'test', cluster: { server: url, 'certificate-authority-data': authority } }],
    users: users.map((name) => ({ name, user: { token: name } })),
    contexts: Object.entries(contexts).map(([name, user]) => ({ name, context: { cluster: 'test', user } })),
    'current-context': 'admin',
  });
}

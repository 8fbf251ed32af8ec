/** The three platforms as a client sees them: somewhere to send requests, and the store behind it. */
import { type ChildProcess, spawn } from 'node:child_process';
import { rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { type BundleStore, createSigningKey, readSigningKey, signedStore } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { startLambdaHost } from '../hosts/lambda.ts';
import { type Answer, type Sent, send } from '../hosts/send.ts';
import { startWorkerHost } from '../hosts/worker.ts';
import type { S3Double } from '../support/s3-double.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

export interface Platform {
  readonly store: BundleStore;
  /** The server of the store, unless that is a folder. */
  readonly bucket?: S3Double;
  /** The keys of the store that begin with a prefix. */
  keys(prefix: string): Promise<readonly string[]>;
  /** Where clients of their own can connect. */
  readonly listening: {
    readonly port: number;
    readonly certificate: string;
    readonly pid?: number;
    /** Where the process writes its log. */
    readonly log?: Readable;
  };
  send(sent: Sent): Promise<Answer>;
  /** Runs something while the function is frozen; a Worker is only idle. Afterwards, Lambda's store is slow. */
  frozen(run: () => Promise<void>): Promise<void>;
  /** Resolves when everything has ended; the exit code where there is a process. */
  stop(): Promise<number | undefined>;
}

/** Variables of the environment that all platforms are given. */
export type Settings = Readonly<Record<string, string>>;

/** The key that signs what the tests publish. */
const signer = await readSigningKey(await createSigningKey());
export const signed = (store: BundleStore): BundleStore => signedStore(store, { trusted: [signer.publicKey], signer });
export const TRUST = { POSTERN_PUBLIC_KEYS: signer.publicKey };

/** Tests and scripts run in the root of the project. */
const dist = resolve('dist');

/** The built Worker on its host. It has one isolate, so that a test can ask for that one's state. */
export async function startWorker(settings: Settings, options = {}): Promise<Platform> {
  const host = await startWorkerHost({ isolates: 1, ...options });
  await host.deploy({ ...settings, ...TRUST });
  return platformOf(host);
}

/** The packaged Lambda function on its host. */
export async function startLambda(settings: Settings, eventOf?: (sent: Sent) => object): Promise<Platform> {
  const host = await startLambdaHost({ eventOf });
  await host.deploy({ ...settings, ...TRUST });
  await host.warm();
  return platformOf(host);
}

function platformOf(host): Platform {
  return {
    store: signed(host.store),
    bucket: host.bucket,
    keys: host.store.list,
    listening: { port: Number(new URL(host.url).port), certificate: host.certificate, pid: host.pids()[0] },
    send: (sent) => send(host, sent),
    frozen: async (run) => {
      host.bucket.always = undefined;
      await run();
      host.bucket.always = 'slow';
    },
    stop: host.stop,
  };
}

/** The built Node server as a process of its own, over TLS. Its store is a folder, unless the settings name another one. */
export async function startNode(settings: Settings, built = join(dist, 'node')): Promise<Platform> {
  const folder = temporaryFolder('node');
  const { cert, key } = await selfSigned(['127.0.0.1'], Date.now());
  await writeFile(join(folder, 'tls.crt'), cert);
  await writeFile(join(folder, 'tls.key'), key);
  const child = spawn(process.execPath, [join(built, 'index.mjs')], {
    env: {
      PATH: process.env['PATH'],
      POSTERN_STORE: join(folder, 'store'),
      ...settings,
      POSTERN_HOST: '127.0.0.1',
      POSTERN_PORT: '0',
      POSTERN_TLS_CERT: join(folder, 'tls.crt'),
      POSTERN_TLS_KEY: join(folder, 'tls.key'),
    },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = new Promise<number>((resolve) => child.once('exit', (code) => resolve(code ?? -1)));
  const port = await listeningPort(child);
  const store = fileStore(join(folder, 'store'));
  return {
    store,
    keys: store.list,
    listening: { port, certificate: cert, pid: child.pid ?? 0, log: child.stdout },
    send: (sent) => send({ url: `https://127.0.0.1:${port}`, certificate: cert }, sent),
    frozen: async (run) => {
      child.kill('SIGSTOP');
      await run();
      child.kill('SIGCONT');
    },
    stop: async () => {
      child.kill('SIGTERM');
      const code = await ended;
      await rm(folder, { recursive: true, force: true });
      return code;
    },
  };
}

async function listeningPort(child: ChildProcess): Promise<number> {
  if (!child.stdout) throw new Error('the process has no standard output');
  for await (const line of createInterface(child.stdout)) {
    const record = JSON.parse(line) as { event: string; url?: string };
    if (record.event !== 'listening') continue;
    child.stdout.resume();
    return Number(new URL(record.url ?? '').port);
  }
  throw new Error('the server ended before it listened');
}

/** The three platforms as a client sees them: somewhere to send requests, and the store behind it. */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { Miniflare } from 'miniflare';
import { selfSigned } from '#apps/cli/certificate.ts';
import { type BundleStore, createSigningKey, readSigningKey, signedStore } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { type R2BucketLike, r2Store } from '#runtime/store/r2.ts';
import { s3Store } from '#runtime/store/s3.ts';
import { startS3Double } from '../s3-double.ts';

export interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  readonly bytes: Buffer;
}

export interface Sent {
  readonly method: string;
  /** Path with its query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Uint8Array;
}

export interface Platform {
  readonly store: BundleStore;
  /** The keys of the store that begin with a prefix. */
  keys(prefix: string): Promise<readonly string[]>;
  /** Where there is a port: where clients of their own can connect. */
  readonly listening?: {
    readonly port: number;
    readonly certificate: string;
    readonly pid?: number;
    /** Where the process writes its log. */
    readonly log?: Readable;
  };
  send(sent: Sent): Promise<Answer>;
  /**
   * Runs something while the function stands still, and its store is slow afterwards where that is possible. AWS freezes the process
   * between events; here nothing of it runs then. R2 is part of the process that a Worker runs in, so a Worker is only idle.
   */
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

const workerIn = (folder: string) => ({
  modules: true,
  scriptPath: join(dist, folder, 'index.mjs'),
  compatibilityDate: '2026-04-01',
});

/** The built worker in workerd, over TLS. It has the bucket, or the Worker of `wrangler.store.toml` in its place. */
export async function startWorker(
  settings: Settings,
  has: 'bucket' | 'store worker' = 'bucket',
  compatibilityFlags: string[] = [],
): Promise<Platform> {
  const { cert, key } = selfSigned(['127.0.0.1'], Date.now());
  const bucketBinding = { r2Buckets: { BUNDLES: 'bundles' } };
  const binding = has === 'bucket' ? bucketBinding : { serviceBindings: { BUNDLES: 'postern-store' } };
  const miniflare = new Miniflare({
    workers: [
      { name: 'postern', ...workerIn('worker'), compatibilityFlags, ...binding, bindings: { ...settings, ...TRUST } },
      { name: 'postern-store', ...workerIn('worker-store'), ...bucketBinding },
    ],
    httpsKey: key,
    httpsCert: cert,
    host: '127.0.0.1',
    port: 0,
    cf: false,
    handleRuntimeStdio: (stdout, stderr) => {
      stdout.resume();
      stderr.resume();
    },
  });
  const url = await miniflare.ready;
  const bucket = (await miniflare.getR2Bucket('BUNDLES', 'postern-store')) as unknown as R2BucketLike & {
    list(options: { prefix: string }): Promise<{ objects: readonly { key: string }[] }>;
  };
  return {
    store: signed(r2Store(bucket)),
    keys: async (prefix) => (await bucket.list({ prefix })).objects.map(({ key }) => key),
    listening: { port: Number(url.port), certificate: cert },
    send: (sent) => sendOverTls(Number(url.port), cert, sent),
    frozen: (run) => run(),
    stop: async () => {
      await miniflare.dispose();
      return undefined;
    },
  };
}

/** The built Node server as a process of its own, over TLS. Its store is a folder, unless the settings name another one. */
export async function startNode(settings: Settings, built = join(dist, 'node')): Promise<Platform> {
  const folder = await mkdtemp(join(tmpdir(), 'postern-node-'));
  const { cert, key } = selfSigned(['127.0.0.1'], Date.now());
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
    send: (sent) => sendOverTls(port, cert, sent),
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

/** The built Lambda handler in this process, given the events that AWS makes of requests. */
export async function startLambda(settings: Settings, eventOf: (sent: Sent) => object): Promise<Platform> {
  const double = await startS3Double();
  Object.assign(process.env, settings, TRUST, {
    POSTERN_BUCKET: double.bucket,
    POSTERN_S3_PATH_STYLE: 'true',
    AWS_ENDPOINT_URL_S3: double.endpoint,
    AWS_REGION: double.region,
    AWS_ACCESS_KEY_ID: double.credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: double.credentials.secretAccessKey,
    AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true',
  });
  const log = console.log;
  console.log = () => undefined;
  // A query makes each import a process of its own: Lambda keeps its state in the module.
  const module = (await import(`${join(dist, 'lambda/index.mjs')}?${new URL(double.endpoint).port}`)) as {
    handler(
      event: object,
    ): Promise<{ statusCode: number; headers: Record<string, string>; body: string; isBase64Encoded: boolean }>;
  };
  const store = s3Store({
    bucket: double.bucket,
    client: { endpoint: double.endpoint, region: double.region, forcePathStyle: true, credentials: double.credentials },
  });
  return {
    store: signed(store),
    keys: store.list,
    send: async (sent) => {
      const { statusCode, headers, body, isBase64Encoded } = await module.handler(eventOf(sent));
      const bytes = Buffer.from(body ?? '', isBase64Encoded ? 'base64' : 'utf8');
      return { status: statusCode, headers, body: bytes.toString('utf8'), bytes };
    },
    frozen: async (run) => {
      double.always = undefined;
      await run();
      double.always = 'slow';
    },
    stop: async () => {
      console.log = log;
      await double.close();
      return undefined;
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

function sendOverTls(port: number, ca: string, { method, path, headers, body }: Sent): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const sending = request({ host: '127.0.0.1', port, ca, method, path, headers, agent: false }, (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('error', reject);
      response.on('end', () => {
        const all = Object.entries(response.headers).map(([name, value]) => [name, String(value)]);
        resolve({
          status: response.statusCode ?? 0,
          headers: Object.fromEntries(all),
          body: Buffer.concat(chunks).toString('utf8'),
          bytes: Buffer.concat(chunks),
        });
      });
    });
    sending.on('error', reject);
    sending.end(body);
  });
}

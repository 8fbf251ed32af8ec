/**
 * Faults of stores while a cluster is served: a new bundle is published, then the store fails, then it works again. Reviews go on
 * all the time.
 */
import { mkdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type BundleStore, bundleKey, channelKey, clusterKey, encodeChannel, publish, toBytes } from '#runtime/bundle';
import { createApp, createDecider } from '#runtime/serve';
import { fileStore } from '#runtime/store/fs.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import { type R2BucketLike, r2Store } from '#runtime/store/r2.ts';
import { s3Store } from '#runtime/store/s3.ts';
import { bundleOf, outcome, putCluster, putDocument, review, TOKEN, VALIDATE } from '../support/fixtures/served.ts';
import { type Fault as S3Fault, startS3Double } from '../support/s3-double.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** What a fault does to a store that works, and how it ends. */
interface Harm {
  readonly store: BundleStore;
  /** Starts the fault after `second` was published. */
  begin(second: string): unknown;
  end(second: string): unknown;
  close?(): Promise<void>;
}

export interface Row {
  readonly fault: string;
  /** Number of responses by what they were: `first bundle`, `second bundle`, `503`, … */
  readonly responses: Readonly<Record<string, number>>;
  /** Milliseconds from the end of the fault until the second bundle answers. */
  readonly recoveredAfter: number;
}

const REFRESH_SECONDS = 0.1;
const FAULT_MS = 1_500;
const GIVE_UP_MS = 60_000;

/** An S3 server that answers each request with the fault. */
async function s3(fault: S3Fault): Promise<Harm> {
  const double = await startS3Double();
  const { endpoint, region, credentials } = double;
  const client = { endpoint, region, credentials, forcePathStyle: true };
  return {
    store: s3Store({ bucket: double.bucket, timeoutMs: 2_000, client }),
    begin: () => {
      double.always = fault;
    },
    end: () => {
      double.always = undefined;
    },
    close: () => double.close(),
  };
}

/** An R2 bucket whose `get` is replaced. */
async function r2(get: R2BucketLike['get']): Promise<Harm> {
  const inner = memoryStore();
  let fails = false;
  const bucket: R2BucketLike = {
    get: async (key, options) => {
      if (fails) return get(key, options);
      const got = await inner.get(key);
      if (got.kind !== 'object') return null;
      return { etag: got.etag, size: got.bytes.length, arrayBuffer: async () => got.bytes.buffer };
    },
    put: async () => null,
    list: async () => ({ objects: [] }),
  };
  const { get: read } = r2Store(bucket);
  return {
    store: { ...inner, get: read },
    begin: () => {
      fails = true;
    },
    end: () => {
      fails = false;
    },
  };
}

/** A folder that the fault changes, and repairs again. */
async function folder(
  begin: (path: string, second: string, store: BundleStore) => unknown,
  end: (path: string, second: string, store: BundleStore) => unknown,
): Promise<Harm> {
  const parent = temporaryFolder('chaos');
  const path = join(parent, 'store');
  const store = fileStore(path);
  return {
    store,
    begin: (second) => begin(path, second, store),
    end: (second) => end(path, second, store),
    close: () => rm(parent, { recursive: true, force: true }),
  };
}

/** Moves a file or folder away, perhaps with something else in its place. */
function without(name: (second: string) => string, replace: (path: string) => unknown = () => undefined) {
  return folder(
    async (path, second) => {
      await rename(join(path, name(second)), join(path, '..', 'away'));
      await replace(join(path, name(second)));
    },
    async (path, second) => {
      await rm(join(path, name(second)), { recursive: true, force: true });
      await rename(join(path, '..', 'away'), join(path, name(second)));
    },
  );
}

/** Writes a document, and the old one again. */
function rewritten(key: string, bytes: Uint8Array<ArrayBuffer>) {
  let before: Uint8Array<ArrayBuffer> | undefined;
  return folder(
    async (_path, _second, store) => {
      const got = await store.get(key);
      before = got.kind === 'object' ? got.bytes : undefined;
      await putDocument(store, key, bytes);
    },
    (_path, _second, store) => before && putDocument(store, key, before),
  );
}

const never = (): Promise<never> => new Promise(() => undefined);
const CHANNEL = channelKey('stable');
const CLUSTER = clusterKey('prod');
const pointerTo = (digest: string) => encodeChannel({ revision: 9, digest, createdAt: '2026-01-01T00:00:09Z' });

export const FAULTS: Readonly<Record<string, () => Promise<Harm>>> = {
  'S3: hangs': () => s3('hang'),
  'S3: resets connections': () => s3('reset'),
  'S3: 403 AccessDenied': () => s3('denied'),
  'S3: 403, the clock differs': () => s3('skew'),
  'S3: 404 NoSuchKey': () => s3('no-key'),
  'S3: 404 NoSuchBucket': () => s3('no-bucket'),
  'S3: 500 InternalError': () => s3('internal-error'),
  'S3: 503 SlowDown': () => s3('slow-down'),
  'S3: takes 400 ms': () => s3('slow'),
  'S3: bodies are cut short': () => s3('truncate'),
  'S3: bodies never end': () => s3('slow-body'),
  'S3: bodies are damaged': () => s3('corrupt'),
  'S3: a proxy answers with HTML': () => s3('html'),
  'S3: each response has another etag': () => s3('wrong-etag'),
  'R2: throws': () => r2(() => Promise.reject(new Error('internal error'))),
  'R2: hangs': () => r2(never),
  'R2: has no objects': () => r2(async () => null),
  'R2: bodies cannot be read': () =>
    r2(async () => ({ etag: 'x', size: 10, arrayBuffer: () => Promise.reject(new Error('lost')) })),
  'R2: bodies are damaged': () =>
    r2(async () => ({ etag: 'x', size: 10, arrayBuffer: async () => new ArrayBuffer(10) })),
  'folder: is gone': () => without(() => ''),
  'folder: is a dangling link': () =>
    without(
      () => '',
      (path) => symlink('/nowhere', path),
    ),
  'folder: a file stands in its place': () =>
    without(
      () => '',
      (path) => writeFile(path, ''),
    ),
  'folder: the cluster document is gone': () => without(() => CLUSTER),
  'folder: the channel is gone': () => without(() => CHANNEL),
  'folder: the channel is a folder': () =>
    without(
      () => CHANNEL,
      (path) => mkdir(path),
    ),
  'folder: the new bundle is missing (partial publish)': () => without(bundleKey),
  'folder: the new bundle is damaged': () => without(bundleKey, (path) => writeFile(path, 'x')),
  'folder: the channel is cut short': () => rewritten(CHANNEL, toBytes('{"channel":1,"poi')),
  'folder: the channel is of a newer version': () => rewritten(CHANNEL, toBytes('{"channel":2}')),
  'folder: the channel names a bundle that never existed': () =>
    rewritten(CHANNEL, pointerTo(`sha256-${'a'.repeat(64)}`)),
  'folder: the cluster document has an unknown member': () =>
    rewritten(CLUSTER, toBytes('{"cluster":1,"onlyFrom":"10.0.0.0/8"}')),
};

/** Serves a cluster through one fault. */
export async function runFault(name: string): Promise<Row> {
  const harm = await FAULTS[name]?.();
  if (!harm) throw new Error(`there is no fault \`${name}\``);
  const { store } = harm;
  const [first, second] = await Promise.all([bundleOf('first bundle'), bundleOf('second bundle')]);
  await publish(store, 'stable', first, '2026-01-01T00:00:00Z');
  await putCluster(store, 'prod', [TOKEN]);
  const app = createApp({
    store,
    decider: createDecider({
      load: (compiled) => {
        const { label } = compiled as unknown as { readonly label: string };
        return { admit: () => outcome({ allowed: false, status: { message: label } }) };
      },
    }),
    log: () => undefined,
    platform: { sharesReads: true },
    refreshSeconds: REFRESH_SECONDS,
  });
  const ask = async (): Promise<string> => {
    // The API server says the length. Without it, each review would reserve the largest body's memory, and they would
    // take turns just before their deadline.
    const body = review();
    const headers = { 'content-type': 'application/json', 'content-length': String(Buffer.byteLength(body)) };
    const request = new Request(`https://postern.test${VALIDATE}`, { method: 'POST', body, headers });
    const response = await app.fetch(request);
    if (response.status !== 200) return String(response.status);
    const { response: verdict } = (await response.json()) as { response: { status: { message: string } } };
    return verdict.status.message;
  };

  const responses: Record<string, number> = {};
  const count = async (): Promise<string> => {
    const answer = await ask();
    responses[answer] = (responses[answer] ?? 0) + 1;
    return answer;
  };
  try {
    await count();
    await publish(store, 'stable', second, '2026-01-01T00:00:01Z');
    await harm.begin(second.digest);
    const pending: Promise<unknown>[] = [];
    for (const started = performance.now(); performance.now() - started < FAULT_MS; await sleep(25))
      pending.push(count());
    await Promise.all(pending);
    await harm.end(second.digest);
    const ended = performance.now();
    while ((await count()) !== 'second bundle') {
      if (performance.now() - ended > GIVE_UP_MS) throw new Error(`no recovery from: ${name}`);
      await sleep(25);
    }
    return { fault: name, responses, recoveredAfter: performance.now() - ended };
  } finally {
    await harm.close?.();
  }
}

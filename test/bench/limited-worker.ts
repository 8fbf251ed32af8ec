/**
 * A Worker alone in a workerd process whose V8 has a heap limit. Miniflare cannot set one, and runs its R2 in the same process. Here the
 * bucket is outside, so the process has one isolate. Linux only.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import type { BundleStore } from '#runtime/bundle';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** The highest values of a run. */
interface Peaks {
  /** From V8's trace of each garbage collection, also of those in the middle of a review. */
  readonly 'heap MB': number;
  readonly 'buffers MB': number;
  /** The kernel's high-water mark less the pages of the program file. It includes workerd itself, and what its allocator keeps. */
  readonly 'process MB': number;
  readonly 'out of memory': boolean;
}

export interface LimitedWorker {
  readonly url: string;
  readonly pid: number;
  stop(): Promise<Peaks>;
}

/** MiB for both generations. The rest of Cloudflare's 128 MB is for what is outside the heap. */
const HEAP_MIB = 72;

export async function startLimitedWorker(
  script: string,
  store: BundleStore,
  publicKey: string,
): Promise<LimitedWorker> {
  const folder = temporaryFolder('workerd');
  const bucket = serveBucket(store).listen(0, '127.0.0.1');
  await once(bucket, 'listening');
  await writeFile(join(folder, 'index.mjs'), script);
  await writeFile(join(folder, 'config.capnp'), configOf((bucket.address() as AddressInfo).port, publicKey));
  const program: string = createRequire(import.meta.resolve('miniflare'))('workerd').default;
  const child = spawn(program, ['serve', 'config.capnp', '--control-fd=3'], {
    cwd: folder,
    stdio: ['pipe', 'pipe', 'pipe', 'pipe'],
  });
  let trace = '';
  child.stdout.on('data', (chunk) => {
    trace += chunk;
  });
  let errors = '';
  child.stderr.on('data', (chunk) => {
    errors += chunk;
  });
  const closed = once(child, 'close');
  const [listening] = await Promise.race([
    once(child.stdio[3] as Readable, 'data'),
    closed.then(() => Promise.reject(new Error(errors))),
  ]);
  return {
    url: `http://127.0.0.1:${JSON.parse(listening).port}`,
    pid: child.pid,
    async stop() {
      const status = await readFile(`/proc/${child.pid}/status`, 'utf8').catch(() => '');
      child.kill('SIGKILL');
      await closed;
      bucket.close();
      await rm(folder, { recursive: true });
      return {
        'heap MB': highest(trace, /Memory allocator, +used: *(\d+)/g),
        'buffers MB': highest(trace, /(?:Backing store memory|External memory reported): *(\d+)/g),
        'process MB': highest(status, /VmHWM:\s*(\d+)/g) - highest(status, /RssFile:\s*(\d+)/g),
        'out of memory': /out of memory|heap limit/i.test(errors),
      };
    },
  };
}

/** The largest of the KiB that a pattern captures, in MB. */
function highest(text: string, pattern: RegExp): number {
  return (Math.max(...new Set(Array.from(text.matchAll(pattern), ([, size]) => Number(size)))) * 1024) / 1e6;
}

function configOf(bucketPort: number, publicKey: string): string {
  return `using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (
  v8Flags = ["--max-heap-size=${HEAP_MIB}", "--trace-gc", "--trace-gc-verbose"],
  sockets = [(name = "http", address = "127.0.0.1:0", http = (), service = "postern")],
  services = [
    (name = "bucket", external = (address = "127.0.0.1:${bucketPort}", http = ())),
    (name = "postern", worker = (
      compatibilityDate = "2026-04-01",
      modules = [(name = "index.mjs", esModule = embed "index.mjs")],
      bindings = [(name = "BUNDLES", r2Bucket = "bucket"), (name = "POSTERN_PUBLIC_KEYS", text = "${publicKey}")],
    )),
  ],
);`;
}

/** Answers the reads and listings of workerd's R2 binding. */
function serveBucket(store: BundleStore): Server {
  return createServer({ keepAliveTimeout: 0 }, async ({ headers }, response) => {
    const { method, object: name, prefix, onlyIf } = JSON.parse(String(headers['cf-r2-request']));
    const send = (metadata: object, bytes: Uint8Array = new Uint8Array()): void => {
      const head = Buffer.from(JSON.stringify(metadata));
      response.setHeader('cf-r2-metadata-size', head.length).end(Buffer.concat([head, bytes]));
    };
    if (method === 'list') {
      const etags = [...(await store.listEtags(prefix))];
      return send({ objects: etags.map(([key, etag]) => ({ name: key, etag: JSON.parse(etag) })) });
    }

    const known = onlyIf?.etagDoesNotMatch?.[0]?.value;
    const got = await store.get(name, { ifNoneMatch: JSON.stringify(known) });
    if (got.kind === 'object') return send({ name, size: got.bytes.length, etag: JSON.parse(got.etag) }, got.bytes);
    if (got.kind === 'unchanged') {
      response.setHeader('cf-r2-error', '{"version":1,"v4code":10031,"message":"unchanged"}').statusCode = 412;
      return send({ name, etag: known });
    }
    response.writeHead(404, { 'cf-r2-error': '{"version":1,"v4code":10007,"message":"missing"}' }).end();
  });
}

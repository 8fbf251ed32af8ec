/**
 * Cloudflare Workers with R2. It runs the built Worker in workerd, behind which is the store Worker.
 *
 * Requests go to the isolates in turn, and these share nothing. Work after a response needs `waitUntil`. A request has
 * 32 invocations. R2 takes one write a second for a key, and can fail.
 *
 *     const host = await startWorkerHost({ isolates: 3, errorRate: 0.01, seed, tls });
 *     await host.deploy({ POSTERN_PUBLIC_KEYS });
 */
import { readFileSync } from 'node:fs';
import { parse } from 'smol-toml';
import { random } from '../support/random.ts';
import { startBucket, startFront } from './common.ts';
import { startIsolate } from './worker-isolate.ts';
import { startR2 } from './worker-r2.ts';

interface WorkerOptions {
  /** By default, a new self-signed certificate. */
  readonly tls?: { cert: string; key: string };
  readonly isolates?: number;
  /** The share of the Worker's calls to R2 that end with error 10001, and the seed that picks them. */
  readonly errorRate?: number;
  readonly seed?: number;
  /** What `BUNDLES` is bound to. */
  readonly binding?: 'store worker' | 'bucket' | 'none';
  /** By default those of wrangler.toml. */
  readonly compatibilityFlags?: readonly string[];
  /** Returns the port of a proxy for R2's. */
  readonly r2PortFor?: (port: number) => Promise<number>;
}

export async function startWorkerHost(options: WorkerOptions = {}) {
  const {
    tls,
    isolates: count = 3,
    errorRate = 0,
    seed = 1,
    binding = 'store worker',
    compatibilityFlags = parse(readFileSync('wrangler.toml', 'utf8')).compatibility_flags,
  } = options;
  const { chance } = random(seed);
  let deployment = null;
  let isolates = [];
  let turn = 0;

  async function respond(request) {
    if (host.isDown || isolates.length === 0) return { status: 503 };

    const isolate = isolates[turn++ % isolates.length];
    const headers = { ...request.headers, 'cf-connecting-ip': '127.0.0.1' };
    return isolate.send({ ...request, headers }).catch((error) => ({ status: 502, body: String(error) }));
  }

  async function replaceIsolates(length: number) {
    const started = await Promise.all(Array.from({ length }, () => startIsolate(deployment, host.logs)));
    const outdated = isolates;
    isolates = started;
    await Promise.all(outdated.map((isolate) => isolate.kill()));
  }

  const storage = await startBucket();
  storage.bucket.limitsWrites = true;
  const r2 = await startR2(storage.bucket, (method, key) => host.r2Fails(method, key));
  const r2Port = (await options.r2PortFor?.(r2.port)) ?? r2.port;
  const { close, ...address } = await startFront(respond, tls);

  const host = {
    ...address,
    ...storage,
    /** The records since the last deployment. Also `{ dataPoint }` for a metric, and `{ exceeded }` for a limit. */
    logs: [],
    /** While this is set, the platform answers 503. */
    isDown: false,
    /**
     * Awaited before each `get`, `put` and `list` of the Worker. Replace it to choose the errors, or to delay a call.
     */
    r2Fails: (_method: string, _key: string): boolean | Promise<boolean> => chance(errorRate),
    pids: () => isolates.map(({ pid }) => pid),

    /** Replaces all isolates. They get only these variables. `code` is a folder with `index.mjs`. */
    async deploy(variables: Record<string, string>, code = 'dist/worker') {
      deployment = { variables, code, binding, compatibilityFlags, r2Port };
      host.logs.length = 0;
      await replaceIsolates(count);
    },

    /** Ends all isolates without notice, with their work in `waitUntil`. New ones take the next requests. */
    kill: () => replaceIsolates(count),

    async stop() {
      close();
      await replaceIsolates(0);
      r2.close();
      await storage.bucket.close();
    },
  };
  return host;
}

/** The built Workers in Miniflare, with the bindings that wrangler reads from their configurations. */
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { WorkerOptions } from 'miniflare';
import type { Tls } from '#runtime/serve/node';
import { type R2BucketLike, r2Store } from '#runtime/store/r2.ts';
import { LOOPBACK, type LocalFunction, type LocalOptions } from './local-function.ts';

export async function startWorker(
  { root, port, variables, answerRoot }: LocalOptions,
  tls?: Tls,
): Promise<LocalFunction> {
  const admission = await readWorker(root, 'wrangler.toml');
  const storage = await readWorker(root, 'wrangler.store.toml');
  const rootWorkers = answerRoot ? [await createRootWorker(answerRoot)] : [];

  const { Miniflare } = await import('miniflare');
  const miniflare = new Miniflare({
    workers: [{ ...admission, bindings: { ...admission.bindings, ...variables } }, storage, ...rootWorkers],
    host: LOOPBACK,
    port,
    // By default, Miniflare downloads the fields of `request.cf` from Cloudflare.
    cf: false,
    ...(tls && { httpsCert: tls.cert, httpsKey: tls.key }),
  });

  try {
    const { origin } = await miniflare.ready;
    const bucket = (await miniflare.getR2Bucket('BUNDLES', storage.name)) as unknown as R2BucketLike;
    return { name: 'the Worker', url: origin, store: r2Store(bucket), stop: () => miniflare.dispose() };
  } catch (error) {
    await miniflare.dispose();
    throw error;
  }
}

/** Creates a Worker with the one route `/`, which it passes to this process. Reviews do not go through it. */
async function createRootWorker(answerRoot: NonNullable<LocalOptions['answerRoot']>): Promise<WorkerOptions> {
  const { Response } = await import('miniflare');
  return {
    name: 'root',
    routes: ['*/'],
    modules: true,
    script: 'export default { fetch: (request, env) => env.ANSWER.fetch(request) };',
    serviceBindings: {
      ANSWER(request) {
        const { status, text } = answerRoot(request);
        return new Response(text, { status });
      },
    },
  };
}

/**
 * Miniflare's options for the Worker of a configuration file. wrangler takes a second to load, which `--lambda` is
 * spared.
 */
async function readWorker(root: string, file: string) {
  const wrangler = await import('wrangler');
  const config = wrangler.unstable_readConfig({ config: join(root, file) }, { hideWarnings: true });
  // The key comes with `variables`, so wrangler must not warn that it is missing.
  const { workerOptions, main = '' } = wrangler.unstable_getMiniflareWorkerOptions({ ...config, secrets: undefined });

  return { ...workerOptions, name: config.name, modules: modulesBeside(main), modulesRoot: root };
}

/**
 * Lists the built modules, with `main` first. If Miniflare followed the imports itself, it would fail for the reserve,
 * which a Worker need not have.
 */
function modulesBeside(main: string): { type: 'ESModule'; path: string }[] {
  const folder = dirname(main);
  const paths = readdirSync(folder).map((name) => join(folder, name));
  const others = paths.filter((path) => path.endsWith('.mjs') && path !== main);
  return [main, ...others].map((path) => ({ type: 'ESModule', path }));
}

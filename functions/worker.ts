/** Cloudflare Workers: bundles from the R2 binding `BUNDLES`. */
import { type App, withMetrics } from '#runtime/serve';
import { misconfiguredApp, writeToConsole } from '#runtime/settings';
import { createWorkerApp, openMetrics, type WorkerEnv } from '#runtime/settings/worker-app.ts';
import { r2Store } from '#runtime/store/r2.ts';
import { withReserve } from '#runtime/store/reserve.ts';
import { reserve } from './reserve.ts';

function configure(env: WorkerEnv): Pick<App, 'fetch'> {
  try {
    return createWorkerApp(env, withReserve(r2Store(env.BUNDLES), reserve));
  } catch (error) {
    return misconfiguredApp(error, '`[vars]` in wrangler.toml', withMetrics(writeToConsole, openMetrics(env)));
  }
}

// INVARIANT: the app holds plain values only. A promise in it would hang the requests that wait for another one's.
let app: Pick<App, 'fetch'> | undefined;

export default {
  fetch(request: Request, env: WorkerEnv, context: Parameters<App['fetch']>[2]): Response | Promise<Response> {
    app ??= configure(env);
    return app.fetch(request, env, context);
  },
};

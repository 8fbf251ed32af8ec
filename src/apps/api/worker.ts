/** `import … from 'postern'` where there is no Node, as in a Cloudflare Worker. It has the same names as index.ts. */
import { InputError } from '#engine/diagnostics';
import type { App } from '#runtime/serve';
import { createWorkerApp, type WorkerEnv } from '#runtime/settings/worker-app.ts';
import { r2Store } from '#runtime/store/r2.ts';
import type * as Api from './api.d.ts';

export { version } from '#authoring/output/version.ts';
export { compile } from './policies.ts';
export { UndecidedError } from './undecided-error.ts';
export { InputError };

export const createWebhook: typeof Api.createWebhook = async (settings: WorkerEnv | undefined) => {
  if (typeof settings?.BUNDLES?.get !== 'function')
    throw new InputError("createWebhook needs the Worker's `env`, with the R2 bucket of the policies bound as BUNDLES");

  const app = createWorkerApp(settings, r2Store(settings.BUNDLES));
  return {
    async fetch(request, env, context) {
      // Without `waitUntil`, violations would be lost, and a review whose client goes away would never free its memory.
      if (!context)
        throw new InputError('on Workers, pass all three arguments: `webhook.fetch(request, env, context)`');
      return app.fetch(request, env, context as Parameters<App['fetch']>[2]);
    },
    flush: app.flush,
  };
};

/** `import … from 'postern'` where there is no Node, as in a Cloudflare Worker. It has the same names as index.ts. */
import { InputError } from '#engine/diagnostics';
import type * as Api from './api.d.ts';

export { version } from '#authoring/output/version.ts';
export { compile, UndecidedError } from './policies.ts';
export { InputError };

export const createWebhook: typeof Api.createWebhook = async () => {
  throw new InputError(
    "createWebhook needs Node: use `compile` here, or deploy postern's Worker (docs/deploy/cloudflare.md)",
  );
};

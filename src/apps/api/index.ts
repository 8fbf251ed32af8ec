/** `import … from 'postern'`. api.d.ts documents each name, so users' programs rely on it. */

export { version } from '#authoring/output';
export { InputError } from '#engine/diagnostics';
export { compile } from './policies.ts';
export { UndecidedError } from './undecided-error.ts';
export { createWebhook } from './webhook.ts';

// Apart from the compiler's index, so that the playground does not load trusted roots at its start.
export { VERIFYING_FUNCTIONS } from './image-calls.ts';
export { TRUSTED_ROOT_SCHEMA } from './schema.ts';
export { FETCHED_ANNOTATION, RENEW_ROOT, ROOT_SECTIONS, rootStateOf } from './trusted-roots.ts';

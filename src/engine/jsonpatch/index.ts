export { align } from './align.ts';
export { applyPatch } from './apply-patch.ts';
export { diff } from './diff.ts';
export { jsonEquals } from './json-equality.ts';
export type { DiffOperation, JsonPatchOperation } from './operation.ts';
export { escapeToken, pointerTokens, unescapeToken } from './pointer.ts';

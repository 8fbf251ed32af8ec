export { applyPatch } from './apply-patch.ts';
export { diff } from './diff.ts';
export type { DiffOperation, JsonPatchOperation } from './operation.ts';
export { escapeToken, pointerTokens, unescapeToken } from './pointer.ts';

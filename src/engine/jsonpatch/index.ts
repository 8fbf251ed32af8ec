export { applyPatch } from './apply-patch.ts';
export { diff } from './diff.ts';
export type { DiffOperation, Operation } from './operation.ts';
export { escapeToken, pointerTokens, unescapeToken } from './pointer.ts';

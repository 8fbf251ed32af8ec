/** The functions of JSONPatch expressions. */
import type { Library } from '#engine/cel/runtime.ts';
import { escapeToken } from '#engine/jsonpatch';

/** The library for JSON Patches, which only mutations have (API server: pkg/cel/library/jsonpatch.go). */
export const jsonPatch: Library = {
  name: 'kubernetes.jsonpatch',
  overloads: [
    {
      name: 'jsonpatch.escapeKey',
      id: 'string_jsonpatch_escapeKey_string',
      signature: '(string) -> string',
      run: escapeToken,
    },
  ],
};

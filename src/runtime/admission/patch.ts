/** The patch of a response is base64 of a JSON Patch document in UTF-8. */

import type { DiffOperation } from '#engine/jsonpatch';
import { encodeBase64, encodeUtf8, stringifyJson, utf8Length } from '#engine/values';

/** Encodes a patch. Integers above 2^53 stay exact. */
export function encodePatch(patch: readonly DiffOperation[]): string {
  const text = stringifyJson(patch);
  // The platform's `btoa` is faster, and right for ASCII.
  return utf8Length(text) === text.length ? btoa(text) : encodeBase64(encodeUtf8(text));
}

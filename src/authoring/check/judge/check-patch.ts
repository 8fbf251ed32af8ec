/**
 * Applies the patch of an answer with `fast-json-patch`, an independent implementation, and compares the result with
 * the engine's object. A difference is a bug of postern: the API server would store something else.
 */
import fastJsonPatch, { type Operation } from 'fast-json-patch';
import type { Outcome } from '#engine/policy';
import { type JsonObject, withBareNumbers } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';

/** Checks that the outcome's patch leads from `original` to its object. Throws otherwise. */
export function checkPatch(original: JsonObject, { patch, object, verdict }: Outcome): void {
  if (!verdict.allowed || !object) return;
  if (patch.length === 0 && object === original) return;
  // fast-json-patch refuses every path through `__proto__` or `constructor/prototype`.
  if (patch.some(({ path }) => /__proto__|constructor\/prototype/.test(path))) return;

  // The library changes its input in place, and does not know the engine's boxed doubles, which tell 1.0 from 1.
  const operations = structuredClone(patch.map((operation) => withBareNumbers({ ...operation })));
  const document = structuredClone(withBareNumbers(original));
  const { newDocument } = fastJsonPatch.applyPatch(document, operations as unknown as Operation[], true);
  if (canonicalJson(newDocument) === canonicalJson(withBareNumbers(object))) return;
  throw new Error(`the patch does not lead to the mutated object: ${JSON.stringify(operations)}`);
}

/**
 * Checks a native copy against the API server's limits. Exceptions and inlined params make it larger than the policy
 * that was compiled.
 */
import { encodeUtf8, type JsonObject, objectsAt, stringAt, stringifyJson } from '#engine/values';

/** Returns a message for each limit that an object of a native copy exceeds. */
export function exceededLimits(object: JsonObject): readonly string[] {
  const name = stringAt(object, 'metadata', 'name');
  const conditions = objectsAt(object, 'spec', 'matchConditions');
  const lengths = [...conditions, ...objectsAt(object, 'spec', 'variables')].map(
    (entry) => stringAt(entry, 'expression').length,
  );

  const sizes = [
    ['characters in an expression', Math.max(0, ...lengths), 100_000],
    ['match conditions', conditions.length, 64],
    ['characters in its name', name.length, 253],
    // etcd takes 1.5 MiB by default, and the status has warnings that quote the expressions.
    ['bytes', encodeUtf8(stringifyJson(object)).length, 1_000_000],
  ] as const;

  return sizes.flatMap(([unit, size, limit]) =>
    size > limit ? [`the native copy of \`${name}\` would have ${size} ${unit}, and the limit is ${limit}`] : [],
  );
}

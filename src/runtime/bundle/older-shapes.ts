/**
 * Converts the older shapes of stored documents to today's. Each decoder calls this after the signature or digest is
 * checked, and before the schema, so all other code knows one shape. Nothing is written back.
 *
 * The fields decide, and never the number of the format: a cluster's document can say 2, and still have suspensions.
 */
import { exactVersion } from '#engine/kubernetes';
import { type JsonObject, objectAt, objectsAt, stringAt } from '#engine/values';
import { parseObject, toBytes } from './document.ts';

/** A channel of an unsigned store can have its fields as a string of JSON in `pointer`. Throws `BundleError`. */
export function normalizeChannel(stored: JsonObject): JsonObject {
  const { pointer } = stored;
  if (typeof pointer !== 'string') return stored;

  const { previous: _, ...fields } = parseObject(toBytes(pointer), 'channel');
  return fields;
}

/**
 * A cluster's document can have three fields inside `connection` that belong elsewhere:
 *
 * - `suspensions`, which is a field of the document.
 * - `narrowings`, with the `facts.narrowing` of each routing, by the routing's id.
 * - `excludedPatterns`, with all of `excludedNamespaces`. That field then lacks the patterns.
 */
export function normalizeCluster(stored: JsonObject): JsonObject {
  const { connection: _, ...fields } = stored;
  const { suspensions, narrowings, excludedPatterns, ...rest } = objectAt(stored, 'connection') ?? {};
  if (!suspensions && !narrowings && !excludedPatterns) return stored;

  const withNarrowing = (routing: JsonObject): JsonObject => {
    const narrowing = objectAt(narrowings, stringAt(routing, 'routing'));
    return narrowing ? { ...routing, facts: { ...objectAt(routing, 'facts'), narrowing } } : routing;
  };
  const connection = { ...rest, ...(excludedPatterns && { excludedNamespaces: excludedPatterns }) };

  return {
    ...fields,
    ...(narrowings && { routings: objectsAt(stored, 'routings').map(withNarrowing) }),
    // A hand-written document has no `connection`, and must not get one for its suspensions.
    ...(Object.keys(connection).length > 0 && { connection }),
    ...(suspensions && { suspensions }),
  };
}

/** A bundle can have its version of Kubernetes beside `compiled`, which then names an older one (`COMMON_VERSION`). */
export function normalizeBundle(stored: JsonObject): JsonObject {
  const { kubernetes, ...fields } = stored;
  const compiled = objectAt(stored, 'compiled');
  if (typeof kubernetes !== 'string' || !compiled) return stored;

  return { ...fields, compiled: { ...compiled, kubernetes: exactVersion(kubernetes) } };
}

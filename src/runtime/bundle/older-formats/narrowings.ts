/**
 * Senders, functions and commands before format 7 refuse an unknown field in the facts of a routing, but ignore one in
 * `connection`. So a cluster's document stores each `narrowing` in `connection.narrowings`, by the id of its routing.
 */
import { type JsonObject, objectAt, objectsAt, stringAt } from '#engine/values';

/** Moves the narrowings of a cluster's routings to where they are stored. */
export function withNarrowingsApart(cluster: JsonObject): JsonObject {
  const narrowings: Record<string, JsonObject> = {};
  const routings = objectsAt(cluster, 'routings').map((routing) => {
    const { narrowing, ...facts } = objectAt(routing, 'facts') ?? {};
    if (!narrowing) return routing;

    narrowings[stringAt(routing, 'routing')] = narrowing as JsonObject;
    return { ...routing, facts };
  });

  if (Object.keys(narrowings).length === 0) return cluster;
  return { ...cluster, routings, connection: { ...objectAt(cluster, 'connection'), narrowings } };
}

/** The way back. */
export function withNarrowingsInPlace(stored: JsonObject): JsonObject {
  const { narrowings, ...connection } = objectAt(stored, 'connection') ?? {};
  if (!narrowings) return stored;

  const routings = objectsAt(stored, 'routings').map((routing) => {
    const narrowing = objectAt(narrowings, stringAt(routing, 'routing'));
    return narrowing ? { ...routing, facts: { ...objectAt(routing, 'facts'), narrowing } } : routing;
  });
  return { ...stored, routings, connection };
}

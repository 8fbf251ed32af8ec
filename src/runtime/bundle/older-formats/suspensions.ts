/**
 * Senders and local copies before format 9 refuse an unknown field of a cluster's document, but ignore one in
 * `connection`. So suspensions are stored there. Such a reader goes on following its store, and enforces the policy.
 */
import { type JsonObject, objectAt } from '#engine/values';

/** Moves a cluster's suspensions into `connection`, where they are stored. */
export function withSuspensionsApart({ suspensions, ...cluster }: JsonObject): JsonObject {
  return suspensions ? { ...cluster, connection: { ...objectAt(cluster, 'connection'), suspensions } } : cluster;
}

/** The way back. */
export function withSuspensionsInPlace(stored: JsonObject): JsonObject {
  const { suspensions, ...connection } = objectAt(stored, 'connection') ?? {};
  if (!suspensions) return stored;

  const { connection: _, ...cluster } = stored;
  return { ...cluster, ...(Object.keys(connection).length > 0 && { connection }), suspensions };
}

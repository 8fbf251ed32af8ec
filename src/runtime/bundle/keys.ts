/** Where everything is in a store. Names have passed `isName`. */

/** What the keys of each kind begin with. */
export const FOLDERS = {
  bundles: 'bundles/',
  routings: 'routings/',
  channels: 'channels/',
  clusters: 'clusters/',
  retired: 'retired/',
  notes: 'notes/',
  facts: 'facts/',
  probes: 'probes/',
  audits: 'audits/',
  inventories: 'inventories/',
  violations: 'violations/',
} as const;

/** Changes before any channel or cluster document does (`head.ts`). */
export const HEAD_KEY = 'head.json';

/** Bundles and routings are named by their digests, in signed documents. Nothing is decided by violations, and functions read no notes. */
const UNSIGNED: readonly string[] = [FOLDERS.bundles, FOLDERS.routings, FOLDERS.violations, FOLDERS.notes];

export const isUnsigned = (key: string): boolean =>
  key === HEAD_KEY || UNSIGNED.some((folder) => key.startsWith(folder));

export const bundleKey = (digest: string): string => `${FOLDERS.bundles}${digest}.json.gz`;
export const routingKey = (id: string): string => `${FOLDERS.routings}${id}.json.gz`;
export const channelKey = (name: string): string => `${FOLDERS.channels}${name}.json`;
/** Whether a key is that of a channel itself, and not of one of its revisions. */
export const isChannelKey = (key: string): boolean =>
  key.startsWith(FOLDERS.channels) && !key.includes('/', FOLDERS.channels.length);
/** The copy of one revision. */
export const revisionKey = (name: string, revision: number): string => `${FOLDERS.channels}${name}/${revision}.json`;
export const clusterKey = (name: string): string => `${FOLDERS.clusters}${name}.json`;
export const retiredKey = (cluster: string, routing: string): string => `${FOLDERS.retired}${cluster}/${routing}.json`;
export const factsKey = (cluster: string): string => `${FOLDERS.facts}${cluster}.json.gz`;
/** The base of a large snapshot. The function may delete nothing, so two keys take turns. */
export const factsBaseKey = (cluster: string, slot: 0 | 1): string => `${FOLDERS.facts}${cluster}/base-${slot}.json.gz`;
export const probeKey = (cluster: string): string => `${FOLDERS.probes}${cluster}.json.gz`;
/** Returns the key of a cluster's copy notice. It is among the probes, so that their roles need no change. */
export const copyNoticeKey = (cluster: string): string => `${FOLDERS.probes}${cluster}/copy.json.gz`;
/**
 * The marker of a review that waits for a snapshot. The function may write below `probes/`, but delete nothing. So the
 * last three digits of a digest choose among 4,096 keys, which are used again and again.
 */
export const waitKey = (digest: string): string => `${FOLDERS.probes}waits/${digest.slice(-3)}`;
export const auditKey = (cluster: string): string => `${FOLDERS.audits}${cluster}.json.gz`;
export const inventoryKey = (cluster: string): string => `${FOLDERS.inventories}${cluster}.json.gz`;

/** `violations/<cluster>/2026-12-17t12/<id>.ndjson.gz`: the hour in UTC. */
export function violationsKey(cluster: string, time: number, id: string): string {
  return `${FOLDERS.violations}${cluster}/${new Date(time).toISOString().slice(0, 13).toLowerCase()}/${id}.ndjson.gz`;
}

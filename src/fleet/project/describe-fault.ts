import type { SchemaFault } from '#engine/schema';
import { CLUSTER_DEFAULTS, DECLARED_CLUSTER, PROJECT_SCHEMA } from './schema.ts';

/** The message for a fault in postern.yaml. For a cluster's field at the top level, it says where that belongs. */
export function describeFault({ path, message }: SchemaFault): string {
  const field = String(path[0]);
  const isMisplaced = Object.hasOwn(DECLARED_CLUSTER.entries, field) && !Object.hasOwn(PROJECT_SCHEMA.entries, field);
  if (!isMisplaced) return message;

  const forAll = Object.hasOwn(CLUSTER_DEFAULTS.entries, field) ? ', or under `clusterDefaults` for all clusters' : '';
  return `unknown field \`${field}\` at the top level: move it under \`clusters.<name>\`${forAll}`;
}

/**
 * What a cluster may read and write in the store, through the function. This is the only such table: the function's store routes check
 * each request against it, and the function's own rights (its IAM role, the store Worker) follow from it.
 */
import { FOLDERS, factsBaseKey, HEAD_KEY } from './keys.ts';

/** `create` stores an object under a free key. `replace` overwrites one. */
export type Access = 'read' | 'create' | 'replace';

export interface ClusterRight {
  readonly kind:
    | 'head'
    | 'cluster'
    | 'retired'
    | 'channel'
    | 'bundle'
    | 'snapshot'
    | 'probe'
    | 'copy'
    | 'audit'
    | 'inventory'
    | 'violations';
  /**
   * The pattern of its keys. `{cluster}` is the cluster's name, `{channel}` the channel that its document names, `{bundle}` a digest that
   * its documents or its channel name, and `*` any rest of a key.
   */
  readonly key: string;
  readonly access: readonly Access[];
}

export const CLUSTER_RIGHTS: readonly ClusterRight[] = [
  { kind: 'head', key: HEAD_KEY, access: ['read'] },
  { kind: 'cluster', key: `${FOLDERS.clusters}{cluster}.json`, access: ['read'] },
  { kind: 'retired', key: `${FOLDERS.retired}{cluster}/*`, access: ['read'] },
  { kind: 'channel', key: `${FOLDERS.channels}{channel}.json`, access: ['read'] },
  { kind: 'bundle', key: `${FOLDERS.bundles}{bundle}.json.gz`, access: ['read'] },
  { kind: 'snapshot', key: `${FOLDERS.facts}{cluster}.json.gz`, access: ['read', 'create', 'replace'] },
  { kind: 'snapshot', key: factsBaseKey('{cluster}', 0), access: ['read', 'create', 'replace'] },
  { kind: 'snapshot', key: factsBaseKey('{cluster}', 1), access: ['read', 'create', 'replace'] },
  { kind: 'probe', key: `${FOLDERS.probes}{cluster}.json.gz`, access: ['read', 'create', 'replace'] },
  { kind: 'copy', key: `${FOLDERS.probes}{cluster}/copy.json.gz`, access: ['read', 'create', 'replace'] },
  { kind: 'audit', key: `${FOLDERS.audits}{cluster}.json.gz`, access: ['read', 'create', 'replace'] },
  { kind: 'inventory', key: `${FOLDERS.inventories}{cluster}.json.gz`, access: ['read', 'create', 'replace'] },
  { kind: 'violations', key: `${FOLDERS.violations}{cluster}/*`, access: ['create'] },
];

/**
 * What the keys begin with that the function needs this access to, in order to serve all clusters. For `create` that is `facts/`,
 * `probes/`, `audits/`, `inventories/` and `violations/`.
 */
export function prefixesFor(access: Access): readonly string[] {
  const rights = CLUSTER_RIGHTS.filter((right) => right.access.includes(access));
  return [...new Set(rights.map(({ key }) => key.replace(/\{.*/, '')))];
}

/** The files with a cluster's private keys, which are the fields of its Secret. `previous` exists only during a rotation. */
export const CLUSTER_KEY_FILES = { newest: 'signing-key.pem', previous: 'previous-key.pem' } as const;

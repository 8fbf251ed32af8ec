/** Reads the audits of a fleet, and says of each how far it can be trusted. */

import pMap from 'p-map';
import { age } from '#authoring/output';
import { MINUTE_MS } from '#engine/values';
import type { Project } from '#fleet/project';
import { type BundleStore, type Channel, type Cluster, canonicalJson, readChannel } from '#runtime/bundle';
import { readClusters } from '../documents/clusters.ts';
import { type Connection, connectionOf, isAudited } from '../documents/connection.ts';
import { IN_PARALLEL } from '../fleet.ts';
import { auditViews } from './audit-views.ts';
import { AUDIT_INTERVAL_MS, type Audit, readAudit } from './document.ts';
import { firstEndOfExceptions } from './findings.ts';
import { isComplete } from './history.ts';

/**
 * - `current`: a whole scan, of late, by the policies that the cluster should enforce.
 * - `partial`: the scan was cut short, or lacks a resource.
 * - `old`: the sender has stopped, or the policies have changed since, or an exception has ended.
 * - `unusable`: the audit or the cluster's document is damaged, or has no trusted signature. It is not counted.
 * - `missing`: the cluster should be audited, and has not been.
 * - `off`: the cluster has neither `sender` nor `audit`.
 *
 * `report -o json` prints these names.
 */
export type AuditState = 'current' | 'partial' | 'old' | 'unusable' | 'missing' | 'off';

export interface ClusterAudit {
  readonly cluster: string;
  readonly state: AuditState;
  /** Why it is not `current`, with the fix. */
  readonly problem?: string;
  /** The audit, for `current`, `partial` and `old`. It has no `shadow` once the channel has another one, or none. */
  readonly audit?: Audit;
  /** The channel has a shadow that the audit has not compared, or not for all objects. */
  readonly lacksShadow?: true;
}

/** One audit may fail, and a scan may take half an hour. */
const MAX_AGE_MS = 3 * AUDIT_INTERVAL_MS;
/** An audit from further in the future would go on counting after its sender has stopped. */
const MAX_SKEW_MS = 5 * MINUTE_MS;

const LOGS = 'the log of its sender says why';
const NOT_CONNECTED = 'it is not connected yet; `postern status` says how to connect it';

/**
 * Reads the audits of the connected clusters in `names`, or of all if that is empty. The result also has the `declared`
 * clusters that should be audited but are not connected. Rejects with `StoreError` if the store does not answer.
 */
export async function readAudits(
  store: BundleStore,
  names: readonly string[],
  now: number,
  onProgress: (text: string) => void,
  declared: Project['clusters'] = {},
): Promise<readonly ClusterAudit[]> {
  const isChosen = ([name]: readonly [string, unknown]): boolean => names.length === 0 || names.includes(name);
  const { clusters, unreadable } = await readClusters(store);
  const chosen = [...clusters].filter(isChosen);
  const audited = chosen.filter(([name, cluster]) => isAudited(connectionOf(name, cluster)));

  const channels = new Map<string, Channel | undefined>();
  for (const name of new Set(audited.map(([, { channel }]) => channel)))
    channels.set(name, (await readChannel(store, name))?.channel);

  const auditOf = async ([name, cluster]: readonly [string, Cluster]): Promise<ClusterAudit> => {
    if (!audited.some(([other]) => other === name)) {
      const awaitsSync = isAudited(declared[name] ?? {});
      return {
        cluster: name,
        state: 'off',
        ...(awaitsSync && { problem: 'not audited until the next sync' }),
      };
    }

    onProgress(`reading the audit of ${name}`);
    return judgeAudit(name, cluster, channels.get(cluster.channel), await readAudit(store, name, cluster), now);
  };

  const unconnected = Object.entries(declared)
    .filter(isChosen)
    .filter(([name, settings]) => isAudited(settings) && !clusters.has(name) && !unreadable.has(name));
  return [
    ...(await pMap(chosen, auditOf, IN_PARALLEL)),
    ...unconnected.map(([cluster]) => ({ cluster, state: 'missing' as const, problem: NOT_CONNECTED })),
    ...[...unreadable].filter(isChosen).map(([cluster, problem]) => ({ cluster, state: 'unusable' as const, problem })),
  ];
}

/**
 * Gives a cluster's audit its `AuditState`. The audit keeps its comparison with a shadow only if it was made for the
 * views that the channel has now. Gaps that only the shadow has are dropped, and show as `lacksShadow`.
 */
function judgeAudit(
  name: string,
  cluster: Cluster,
  channel: Channel | undefined,
  found: Audit | Error | undefined,
  now: number,
): ClusterAudit {
  const views = channel && auditViews(name, cluster, channel);
  const withoutAudit = { cluster: name, ...(views?.shadow && { lacksShadow: true as const }) };
  const { auditExcludes, sender } = connectionOf(name, cluster);
  const fix = sender ? LOGS : `it has no sender, so run \`postern facts push ${name}\``;
  if (!found) return { ...withoutAudit, state: 'missing', problem: `it has no audit yet; ${fix}` };
  if (found instanceof Error) return { ...withoutAudit, state: 'unusable', problem: found.message };

  const isOfPresentView = isSameJson(found.view, views?.present);
  const enforcedGaps = found.gaps.filter(({ isOfShadow }) => !isOfShadow);
  const { shadow, ...withoutShadow } = { ...found, gaps: enforcedGaps };
  const keepsShadow = isOfPresentView && shadow && isSameJson(shadow.view, views?.shadow);
  const audit = keepsShadow ? { ...withoutShadow, shadow } : withoutShadow;

  const hasWholeShadow = keepsShadow && enforcedGaps.length === found.gaps.length;
  const withAudit = hasWholeShadow ? { cluster: name, audit } : { ...withoutAudit, audit };

  const problem = timeProblem(found, now, 'audit', fix) ?? changeSinceAudit(found, isOfPresentView, auditExcludes, now);
  if (problem !== undefined) return { ...withAudit, state: 'old', problem };
  if (isComplete(found.gaps)) return { ...withAudit, state: 'current' };
  return { ...withAudit, state: 'partial', problem: 'its audit lacks objects' };
}

/** Says what has changed since an audit so that its findings may no longer hold, if anything has. */
function changeSinceAudit(
  audit: Audit,
  isOfPresentView: boolean,
  excludes: Connection['auditExcludes'],
  now: number,
): string | undefined {
  if (!isOfPresentView) return `its audit is of revision ${audit.revision}, and the policies have changed since`;
  if (!isSameJson(audit.excludes, excludes)) return '`auditExcludes` has changed since its audit';
  if (firstEndOfExceptions(audit.time, audit.findings) <= now) return 'an exception has ended since its audit';
  return undefined;
}

function isSameJson(first: unknown, second: unknown): boolean {
  return canonicalJson(first ?? null) === canonicalJson(second ?? null);
}

/** Why an audit or an inventory says nothing about the present, by its time alone. */
export function timeProblem(
  { time }: Pick<Audit, 'time'>,
  now: number,
  what = 'audit',
  fix: string = LOGS,
): string | undefined {
  const ageMs = now - Date.parse(time);
  if (ageMs > MAX_AGE_MS) return `its ${what} is ${age(time, now)} old; ${fix}`;
  if (ageMs < -MAX_SKEW_MS)
    return `its ${what} is dated ${time}, in the future: set the clock of its node, or of this machine`;
  return undefined;
}

/** What a sync would change for the stored objects of each cluster. It asks the cluster, or else its sender's audit of the shadow. */

import pMap from 'p-map';
import { InputError } from '#engine/diagnostics';
import { timeSince } from '#engine/values';
import { BundleError, type Cluster, canonicalJson } from '#runtime/bundle';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { syncCommand } from '../hints.ts';
import { poll } from '../retry.ts';
import { connectionOf, DEFAULT_OWNER_LABEL, isAudited } from '../stored/connection.ts';
import { policiesIn, type Transition } from './audit-views.ts';
import { type Change, differenceOf } from './changes.ts';
import { readAudit } from './document.ts';
import type { Gap } from './findings.ts';
import { auditReader } from './reader.ts';
import { scanCluster } from './scan.ts';
import { timeProblem } from './standing.ts';
import { readSurroundings, refuseOtherUid } from './surroundings.ts';

export interface ClusterImpact {
  readonly cluster: string;
  /** `unchanged`: no policy that judges new objects differs, so nothing was read. `none`: the impact is not known. */
  readonly source: 'cluster' | 'sender' | 'unchanged' | 'none';
  /** For `sender`: when its audit began, RFC 3339. Later objects are not in the result. */
  readonly auditedAt?: string;
  /** The objects that were read. */
  readonly objects: number;
  readonly changes: readonly (Change & { readonly owner: string })[];
  readonly gaps: readonly Gap[];
}

/** A sender looks for a new revision each minute. */
const POLL_MS = 10_000;
/** For each of the clusters that are read at the same time. */
const MOST_FINDINGS = 200_000;

/** `waitMs` is how long senders get to audit a shadow that was just published. Rejects with `StoreError`. */
export async function fleetImpact(
  fleet: Fleet,
  transitions: readonly Transition[],
  waitMs = 0,
): Promise<readonly ClusterImpact[]> {
  const started = fleet.now();
  const direct = await pMap(transitions, async (one) => ({ one, impact: await fromCluster(fleet, one) }), IN_PARALLEL);
  const withSender = async ({ one, impact }: (typeof direct)[number]): Promise<ClusterImpact> => {
    const { name, cluster } = one;
    const isBlind = impact.source === 'none' || impact.gaps.some(({ code }) => code === 'forbidden');
    if (!isBlind || !cluster || !isAudited(connectionOf(name, cluster))) return impact;
    const leftMs = waitMs - timeSince(started, fleet.now());
    const found = await poll(fleet, () => fromSender(fleet, one, cluster), {
      patienceMs: ({ source }) => (source === 'sender' ? 0 : leftMs),
      longestPauseMs: POLL_MS,
      onWait: () => fleet.progress(`waiting for the sender of ${name} to audit the shadow`),
    });
    return found.source === 'sender' || impact.source === 'none' ? found : impact;
  };
  return pMap(direct, withSender, IN_PARALLEL);
}

async function fromCluster(fleet: Fleet, transition: Transition): Promise<ClusterImpact> {
  try {
    return await scanForImpact(fleet, transition);
  } catch (error) {
    if (!(error instanceof InputError || error instanceof BundleError)) throw error;
    return unknown(transition.name, error.message);
  }
}

async function scanForImpact(fleet: Fleet, { name, cluster, ...views }: Transition): Promise<ClusterImpact> {
  const { context = name, celCosts, provider: declared } = fleet.project.clusters[name] ?? {};
  const setsFor = async (kubernetes: string | undefined) => {
    const next = await policiesIn(fleet, name, views.next, { kubernetes, celCosts });
    const present = views.present && (await policiesIn(fleet, name, views.present, { kubernetes, celCosts }));
    return { present: present ?? { ...next, validating: [], mutating: [] }, next };
  };
  const planned = await setsFor(undefined);
  const { rules } = differenceOf(planned.present, planned.next);
  if (rules.length === 0) return { cluster: name, source: 'unchanged', objects: 0, changes: [], gaps: [] };
  const { kubernetes, provider } = await fleet.cluster(context).info();
  const { present, next } = await setsFor(kubernetes);
  const reader = auditReader(fleet, context);
  const { ownerLabel = DEFAULT_OWNER_LABEL } = fleet.project;
  const known = connectionOf(name, cluster);
  const around = await readSurroundings(
    reader,
    [present, next],
    declared ?? (cluster ? known.provider : provider),
    ownerLabel,
  );
  refuseOtherUid(name, known.record.uid, around);
  const onProgress = (objects: number): undefined => void fleet.progress(`impact in ${name}: ${objects} objects`);
  const scan = await scanCluster(reader, around, { present, next, rules, mostFindings: MOST_FINDINGS, onProgress });
  return {
    cluster: name,
    source: 'cluster',
    objects: scan.objects,
    changes: owned(scan, around.owners),
    gaps: scan.gaps,
  };
}

/** An audit counts only if it has compared exactly these two views. */
async function fromSender(fleet: Fleet, { name, present, next }: Transition, cluster: Cluster): Promise<ClusterImpact> {
  const audit = await readAudit(fleet.store, name, cluster);
  if (audit instanceof Error) return unknown(name, `the audit of its sender cannot be used: ${audit.message}`);
  if (!audit?.shadow || canonicalJson([audit.view, audit.shadow.view]) !== canonicalJson([present, next])) {
    const command = syncCommand(fleet.project, undefined, '--shadow', '--impact');
    return unknown(
      name,
      `this machine cannot read it, and its sender has not audited this change: ${command} asks for that`,
    );
  }
  const problem = timeProblem(audit, fleet.now());
  if (problem !== undefined) return unknown(name, problem);
  const { objects, shadow, owners, gaps, time: auditedAt } = audit;
  return { cluster: name, source: 'sender', auditedAt, objects, changes: owned(shadow, new Map(owners)), gaps };
}

function unknown(cluster: string, reason: string): ClusterImpact {
  return { cluster, source: 'none', objects: 0, changes: [], gaps: [{ code: 'failed', what: 'the cluster', reason }] };
}

export function owned(
  { changes }: { readonly changes: readonly Change[] },
  owners: ReadonlyMap<string, string>,
): ClusterImpact['changes'] {
  return changes.map((one) => ({ ...one, owner: owners.get(one.namespace) ?? '' }));
}

/**
 * Finds what a sync would change for the stored objects of each cluster. It reads the cluster itself if it can, or else
 * its sender's audit of the shadow, or else its inventory.
 */

import pMap from 'p-map';
import type { Provider } from '#compiler/webhook';
import { InputError } from '#engine/diagnostics';
import { timeSince } from '#engine/values';
import { deliveryTo, webhookSettingsOf } from '#fleet/project';
import { BundleError, type Cluster, canonicalJson } from '#runtime/bundle';
import { connectionOf, DEFAULT_OWNER_LABEL, isAudited } from '../documents/connection.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { syncCommand } from '../hints.ts';
import { poll } from '../retry.ts';
import { loadViewPolicies, type Transition } from './audit-views.ts';
import { compareViews, type UnjudgedRequests, type WorkloadChange } from './changes.ts';
import { readAudit } from './document.ts';
import type { AuditGap } from './findings.ts';
import { readInventory } from './inventory.ts';
import { inventoryReader } from './inventory-reader.ts';
import { type AuditReader, auditReader } from './reader.ts';
import { scanCluster, type WorkloadPatchChanges } from './scan.ts';
import { timeProblem } from './standing.ts';
import { readSurroundings, refuseOtherUid } from './surroundings.ts';

/**
 * `sync --impact -o json` prints most of these fields, so they must keep their names (docs/reference/json.md).
 */
export interface ClusterImpact {
  readonly cluster: string;
  /**
   * `unchanged`: no policy that judges stored objects differs, so nothing was read. `none`: the impact is not known.
   */
  readonly source: 'cluster' | 'sender' | 'inventory' | 'unchanged' | 'none';
  /** When the listing of a `sender` or an `inventory` began, RFC 3339. Later objects are not in the result. */
  readonly auditedAt?: string;
  /** The objects that were read. */
  readonly objects: number;
  readonly changes: readonly (WorkloadChange & { readonly owner: string })[];
  /** The values of the patches that change. Absent if there are none, and from a `sender`, whose audit has no values. */
  readonly patchChanges?: readonly WorkloadPatchChanges[];
  readonly gaps: readonly AuditGap[];
  /**
   * The requests that no stored object stands for, so that no source can tell their impact. Absent if there are none.
   */
  readonly unjudged?: readonly UnjudgedRequests[];
  /** The audit is from a sender that does not count the violators of bindings that only audit. */
  readonly omitsAudits?: true;
}

/** A sender looks for a new revision each minute. */
const POLL_MS = 10_000;
/** The limit for each cluster. Several clusters are read at the same time. */
const MOST_FINDINGS = 200_000;

/**
 * Returns the impact on each cluster. `waitMs` is how long the senders get, from the start of the call, to audit a
 * shadow that was just published. Rejects with `StoreError`.
 */
export async function fleetImpact(
  fleet: Fleet,
  transitions: readonly Transition[],
  waitMs = 0,
): Promise<readonly ClusterImpact[]> {
  const started = fleet.now();
  const remainingMs = (): number => waitMs - timeSince(started, fleet.now());

  // Try all clusters first, so that waiting for a sender holds up none that can be read.
  const attempts = await pMap(
    transitions,
    async (transition) => ({ transition, direct: await fromCluster(fleet, transition) }),
    IN_PARALLEL,
  );
  return pMap(attempts, ({ transition, direct }) => bestImpact(fleet, transition, direct, remainingMs()), IN_PARALLEL);
}

/**
 * Returns `direct`, the result of reading the cluster, unless this machine could not read it or may not read all of it.
 * Then it waits up to `waitMs` for the sender's audit, and after that tries the inventory.
 */
async function bestImpact(
  fleet: Fleet,
  transition: Transition,
  direct: ClusterImpact,
  waitMs: number,
): Promise<ClusterImpact> {
  const { name, cluster } = transition;
  // CI has no kubeconfig for an exported cluster, so the error of kubectl would only confuse.
  if (!cluster && direct.source === 'none' && deliveryTo(fleet.project.out).kind === 'export')
    return { ...direct, ...unknownImpact(name, 'it is new, so no sender has reported its objects yet') };

  const lacksAccess = direct.source === 'none' || direct.gaps.some(({ code }) => code === 'forbidden');
  if (!lacksAccess || !cluster || !isAudited(connectionOf(name, cluster))) return direct;

  const audited = await poll(fleet, () => fromSender(fleet, transition, cluster), {
    patienceMs: ({ source }) => (source === 'sender' ? 0 : waitMs),
    longestPauseMs: POLL_MS,
    onWait: () => fleet.progress(`waiting for the sender of ${name} to audit the shadow`),
  });
  const usesInventory = audited.source === 'none' && connectionOf(name, cluster).inventory;
  const stored = usesInventory ? await fromInventory(fleet, transition, cluster) : audited;

  // If neither the audit nor the inventory tells the impact, a partial read of the cluster is better than nothing.
  if (stored.source === 'none' && direct.source !== 'none') return direct;

  const { unjudged } = direct;
  return { ...stored, ...(unjudged && { unjudged }) };
}

/** Where the objects come from. `provider` is the one that was detected, if one was. */
interface ObjectSource extends Pick<ClusterImpact, 'source' | 'auditedAt'> {
  readonly reader: AuditReader;
  readonly kubernetes: string | undefined;
  readonly provider?: Provider;
}

function fromCluster(fleet: Fleet, transition: Transition): Promise<ClusterImpact> {
  const { context = transition.name } = fleet.project.clusters[transition.name] ?? {};
  return impactIn(fleet, transition, async () => {
    const { kubernetes, provider } = await fleet.cluster(context).info();
    return { source: 'cluster', reader: auditReader(fleet, context), kubernetes, provider };
  });
}

function fromInventory(fleet: Fleet, transition: Transition, cluster: Cluster): Promise<ClusterImpact> {
  return impactIn(fleet, transition, async () => {
    const inventory = await readInventory(fleet.store, transition.name, cluster, fleet.now());
    const { kubernetes, time: auditedAt } = inventory;
    return { source: 'inventory', auditedAt, reader: inventoryReader(inventory), kubernetes };
  });
}

async function impactIn(
  fleet: Fleet,
  transition: Transition,
  open: () => Promise<ObjectSource>,
): Promise<ClusterImpact> {
  try {
    return await scanForImpact(fleet, transition, open);
  } catch (error) {
    if (!(error instanceof InputError || error instanceof BundleError)) throw error;
    return unknownImpact(transition.name, error.message);
  }
}

/**
 * Judges a cluster's objects by its present and its next policies. It calls `open` only if a policy that judges stored
 * objects differs between the two.
 */
async function scanForImpact(
  fleet: Fleet,
  { name, cluster, ...views }: Transition,
  open: () => Promise<ObjectSource>,
): Promise<ClusterImpact> {
  const { celCosts, provider: declaredProvider } = fleet.project.clusters[name] ?? {};
  const { failClosed, mutateFirst } = webhookSettingsOf(fleet.project, fleet.project.clusters[name]);
  const known = connectionOf(name, cluster);
  const loadPolicies = async (kubernetes: string | undefined) => {
    const next = await loadViewPolicies(
      fleet,
      name,
      views.next,
      { kubernetes, celCosts },
      { ...known, failClosed, mutateFirst },
    );
    const present =
      views.present && (await loadViewPolicies(fleet, name, views.present, { kubernetes, celCosts }, known));
    return { present: present ?? { ...next, validating: [], mutating: [] }, next };
  };

  // The version of Kubernetes is known only after `open`, and is not needed to see which policies differ.
  const planned = await loadPolicies(undefined);
  const { rules, unjudged } = compareViews(planned.present, planned.next);
  const common = { cluster: name, ...(unjudged.length > 0 && { unjudged }) };
  if (rules.length === 0) return { ...common, source: 'unchanged', objects: 0, changes: [], gaps: [] };

  const opened = await open().catch((error: unknown) => {
    if (error instanceof InputError) return error;
    throw error;
  });
  if (opened instanceof InputError) return { ...unknownImpact(name, opened.message), ...common };
  const { reader, kubernetes, provider, ...origin } = opened;

  const { present, next } = await loadPolicies(kubernetes);
  const { ownerLabel = DEFAULT_OWNER_LABEL } = fleet.project;
  // The detected provider counts only for a cluster that is not connected yet.
  const knownProvider = cluster ? known.provider : (provider ?? known.provider);
  const surroundings = await readSurroundings(reader, [present, next], declaredProvider ?? knownProvider, ownerLabel);
  refuseOtherUid(name, known.record.uid, surroundings);

  const onProgress = (objects: number): undefined => void fleet.progress(`impact in ${name}: ${objects} objects`);
  const scan = await scanCluster(reader, surroundings, {
    present,
    next,
    rules,
    isForImpact: true,
    mostFindings: MOST_FINDINGS,
    onProgress,
  });
  return {
    ...common,
    ...origin,
    objects: scan.objects,
    changes: withOwners(scan, surroundings.owners),
    ...(scan.patchChanges && { patchChanges: scan.patchChanges }),
    gaps: scan.gaps,
  };
}

/** Takes the impact from the sender's audit. That counts only if it has compared exactly these two views. */
async function fromSender(fleet: Fleet, { name, present, next }: Transition, cluster: Cluster): Promise<ClusterImpact> {
  const audit = await readAudit(fleet.store, name, cluster);
  if (audit instanceof Error) return unknownImpact(name, `the audit of its sender cannot be used: ${audit.message}`);
  if (!audit?.shadow || canonicalJson([audit.view, audit.shadow.view]) !== canonicalJson([present, next])) {
    const command = syncCommand(fleet.project, deliveryTo(fleet.project.out), '--shadow', '--impact');
    const when = fleet.project.clusters[name]?.inventory ? 'After the next sync' : 'With `inventory: true`';
    return unknownImpact(
      name,
      `this machine cannot read it, and its sender has not audited this change: ${command} asks for that. ${when}, each plan has its impact`,
    );
  }

  const problem = timeProblem(audit, fleet.now());
  if (problem !== undefined) return unknownImpact(name, problem);
  const { objects, shadow, owners, gaps, time: auditedAt } = audit;
  const changes = withOwners(shadow, new Map(owners));
  const omitted = !shadow.countsAudits && ({ omitsAudits: true } as const);
  return { cluster: name, source: 'sender', auditedAt, objects, changes, gaps, ...omitted };
}

function unknownImpact(cluster: string, reason: string): ClusterImpact {
  return { cluster, source: 'none', objects: 0, changes: [], gaps: [{ code: 'failed', what: 'the cluster', reason }] };
}

/** Adds the owner of its namespace to each change. It is empty if the namespace has none. */
export function withOwners(
  { changes }: { readonly changes: readonly WorkloadChange[] },
  owners: ReadonlyMap<string, string>,
): ClusterImpact['changes'] {
  return changes.map((change) => ({ ...change, owner: owners.get(change.namespace) ?? '' }));
}

/**
 * What each delivery begins with: the store gets the cluster's document, and a probe shows that the function is ready
 * for the webhooks.
 */

import { DeniedWritesError, hasCode, referenceOf } from '#cluster-client';
import type { Diagnostic } from '#engine/diagnostics';
import { factsModeOf, hasAccess } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { rightsChanges } from '../diff/diff.ts';
import { exceedsLastState } from '../facts/narrow-sources.ts';
import { sendFactsOnce } from '../facts/send.ts';
import type { Fleet } from '../fleet.ts';
import { reviewPath } from '../objects/installed.ts';
import { readExistingObjects } from '../objects/objects.ts';
import { awaitServing, type ProbeFailure, type ProbeResult, probeFunction, SETTLE_MS } from '../observe/probe.ts';
import { observeSnapshot } from '../observe/snapshot.ts';
import { needsCredentials, type Plan, planCluster } from '../plan/plan.ts';
import { liveFacts, withRenewal } from './live-facts.ts';
import { saveCluster, updateRecord } from './record.ts';
import { retireRoutings } from './retire.ts';

export interface Preparation {
  /**
   * The plan that was carried out. It has snapshots in place of live facts if the function does not reach the cluster's
   * API.
   */
  readonly plan: Plan;
  /** The cluster's document as it is stored by now. Further writes must start from this one. */
  readonly cluster: Cluster;
  /** Why the webhooks must not be applied yet. */
  readonly failure: ProbeFailure | undefined;
  /** Its credentials for live facts had stopped working, and new ones work. */
  readonly isRenewed?: boolean;
  /** The objects that the cluster's present policies have denied. That can be the cause of the `failure`. */
  readonly denied?: DeniedWritesError | undefined;
}

/** What a delivery did. */
export interface DeliveryResult {
  readonly plan: Plan;
  readonly actions: readonly string[];
  /** The revision that a probe has proved. */
  readonly enforcing?: number;
  readonly failure?: string;
  /** The `failure` is an outage of the function, and the changes were delivered in spite of it. */
  readonly delivered?: true;
  /** The objects that the cluster had denied before the `failure`. */
  readonly denied?: DeniedWritesError | undefined;
}

/** Finds out whether the function is ready for a plan. */
export type Verify = (fleet: Fleet, plan: Plan) => Promise<ProbeFailure | undefined>;

const NOT_PROBED: Diagnostic = {
  severity: 'warning',
  code: 'not-probed',
  message: 'the function requires a client certificate, so this machine cannot probe it',
  help: 'run `postern doctor` once the cluster has the webhooks',
};

/**
 * Stores a cluster's document, and verifies that the function serves it. Each step can be repeated, and the cluster's
 * present webhooks keep working after each. Throws `InputError`.
 */
export async function prepareFunction(fleet: Fleet, plan: Plan, verify: Verify = verifyFromHere): Promise<Preparation> {
  const { request, before, connection, facts, changes } = plan;
  const client = fleet.cluster(connection.context);

  // Store the cluster's document, and verify that the function serves it.
  const { cluster: saved, denied } = hasAccess(request.delivery)
    ? await saveWithFacts(fleet, plan)
    : { cluster: await save(fleet, plan, plan.document) };
  if (mayLackToken(plan)) await fleet.sleep(SETTLE_MS);
  const { failure, isRenewed, ...verified } = await withRenewal(fleet, plan, saved, () => verify(fleet, plan));

  // A function that cannot reach the cluster's API gets snapshots instead. That holds only if the cluster did not have
  // live facts before, and postern.yaml leaves the choice to postern (`detected`). With `lacksSecrets`, the failure is
  // expected, and says nothing about the API.
  const isUnreachable =
    failure?.isAboutFacts && !plan.lacksSecrets && facts.source === 'live' && before?.facts?.source !== 'live';
  if (isUnreachable && request.facts.kind === 'detected')
    return prepareFunction(fleet, await withSnapshots(fleet, plan, failure), verify);

  // Delete the objects for facts that are no longer needed, and record those that remain.
  let { cluster } = verified;
  if (hasAccess(request.delivery)) {
    await client.delete(changes.rights.prune);
    cluster = await updateRecord(fleet, request.name, cluster, { rights: facts.objects.map(referenceOf) });
  }

  if (failure?.code === 'needs-certificate')
    return { plan: withWarning(plan, NOT_PROBED), cluster, failure: undefined };
  if (failure?.hasLastState && (await isLastStateEnough(fleet, plan, cluster)))
    return { plan: withOldSources(plan, failure), cluster, failure: undefined };

  // Facts are bound to be missing if bindings name Secrets that the cluster does not allow. The user was warned of
  // that, and all other bindings work.
  const isExpected = failure?.isAboutFacts && plan.lacksSecrets;
  return { plan, cluster, isRenewed, denied, failure: isExpected ? undefined : failure };
}

/**
 * Makes the cluster have the plan's objects for facts, or `objects` in their place. It reads the cluster again. Throws
 * `InputError`.
 */
export async function applyRights(fleet: Fleet, plan: Plan, objects = plan.facts.objects): Promise<void> {
  const client = fleet.cluster(plan.connection.context);
  const existing = await readExistingObjects(client, [...plan.facts.secrets, ...objects]);
  const target = { ...plan, facts: { ...plan.facts, objects } };
  await client.apply(rightsChanges(target, { ...plan.present, objects: existing }).apply);
}

/** Like `applyRights`, but leaves an object that a policy denies to the end of a sync, after the new policies. */
export async function tryToApplyRights(fleet: Fleet, plan: Plan): Promise<void> {
  await applyRights(fleet, plan).catch((error: unknown) => {
    if (!hasCode(error, 'denied') || plan.request.delivery.kind !== 'apply') throw error;
  });
}

/** One probe from this machine, through a routing. */
export function probeFromHere(fleet: Fleet, { request, secrets }: Plan, routing: string): Promise<ProbeResult> {
  return probeFunction(fleet, reviewPath(request.name, secrets.callerToken), routing, secrets.probeToken);
}

/**
 * Whether an instance of the function may hold a document without the token that the webhooks get. A probe proves only
 * one instance, and a rejected token admits every request to a webhook that fails open. A rotation counts too, because
 * its first sync may have failed.
 */
function mayLackToken({ before, document, connection }: Plan): boolean {
  if (!before) return false;
  return connection.isRotating === true || document.tokens.some((token) => !before.tokens.includes(token));
}

/**
 * Applies the rights for facts, stores the cluster's document, and sends a snapshot if one is needed. The rights must
 * come before the document that promises the facts, and the first snapshot after it.
 */
async function saveWithFacts(fleet: Fleet, plan: Plan): Promise<Pick<Preparation, 'cluster' | 'denied'>> {
  const { request, before, connection, document, facts, changes } = plan;

  // `interim` still has the rights that only the old document needs. They are taken away once the new one is stored.
  const applying = facts.interim
    ? applyRights(fleet, plan, facts.interim)
    : fleet.cluster(connection.context).apply(changes.rights.apply);
  let denied: DeniedWritesError | undefined;
  await applying.catch((error: unknown) => {
    // The old policies may refuse these objects. `sync` applies them again after the new ones. Live facts cannot begin
    // without their account.
    const canWait = hasCode(error, 'denied') && request.delivery.kind === 'apply' && before?.facts?.source === 'live';
    if (!connection.record.hasSender && !canWait) throw error;
    if (error instanceof DeniedWritesError) denied = error;
  });

  const live = needsCredentials(plan)
    ? await liveFacts(fleet, connection.context).catch((error: unknown) => Promise.reject(denied ?? error))
    : undefined;
  const cluster = await save(fleet, plan, { ...document, ...(live && { facts: live }) });
  if (facts.interim) await tryToApplyRights(fleet, plan);

  // A cluster that no longer has snapshots gets an empty one, so that its objects leave the store.
  if ([cluster, before].some((stored) => stored?.facts?.source === 'snapshot'))
    await sendFactsOnce(fleet, request.name, connection.context);
  return { cluster, denied };
}

/** Stores the plan's routings, then the pins of its retired ones, and last the cluster's document. */
async function save(fleet: Fleet, plan: Plan, document: Cluster): Promise<Cluster> {
  await fleet.archive.storeRoutings((document.routings ?? []).map(({ routing }) => routing));
  await retireRoutings(fleet, plan);
  return saveCluster(fleet, plan.request.name, plan.before, document);
}

/** Plans the cluster again with snapshots in place of live facts, and adds a warning that says why. */
async function withSnapshots(fleet: Fleet, { request, published }: Plan, { reason }: ProbeFailure): Promise<Plan> {
  const settings = { ...request.settings, facts: 'snapshot' } as const;
  const facts = factsModeOf(fleet.project, settings);
  const plan = await planCluster(fleet, { ...request, rotates: false, settings, facts }, published.channel);
  return withWarning(plan, {
    severity: 'warning',
    code: 'live-facts',
    message: `${request.name} gets snapshots, because ${reason}`,
  });
}

/**
 * Whether the last state of the failing sources has all that the wanted policies read. It reads the snapshot again,
 * because the plan has the one from before this sync.
 */
async function isLastStateEnough({ store }: Fleet, { request, published }: Plan, cluster: Cluster): Promise<boolean> {
  const snapshot = hasAccess(request.delivery) ? await observeSnapshot(store, request.name, cluster) : undefined;
  return snapshot?.kind !== 'stored' || !exceedsLastState(snapshot.sources, published.wanted);
}

/** Adds the warning for a failure with `hasLastState`. A delivery can probe twice, so it is added only once. */
export function withOldSources(plan: Plan, { reason }: ProbeFailure): Plan {
  if (plan.diagnostics.some(({ code }) => code === 'old-source')) return plan;

  return withWarning(plan, {
    severity: 'warning',
    code: 'old-source',
    message: `a source of the facts of ${plan.request.name} is old: ${reason}`,
    help: '`postern status` names the policies that read it',
  });
}

function withWarning(plan: Plan, warning: Diagnostic): Plan {
  return { ...plan, advice: [...plan.advice, warning], diagnostics: [...plan.diagnostics, warning] };
}

/**
 * Probes the function from this machine. It skips a cluster that calls a Service, which this machine cannot reach. For
 * a cluster with a local copy, it probes the central function.
 */
const verifyFromHere: Verify = async (fleet, plan) =>
  plan.connection.service === undefined || plan.request.settings.localCopy
    ? awaitServing(fleet, () => probeFromHere(fleet, plan, plan.served.routing), plan.served)
    : undefined;

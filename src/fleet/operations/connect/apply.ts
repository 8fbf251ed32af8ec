/** Carries out the plan for a cluster, up to the point where the function is ready for its new webhooks. */

import { type ClusterClient, type ObjectReference, referenceOf } from '#authoring/cluster';
import type { Diagnostic } from '#engine/diagnostics';
import type { JsonObject } from '#engine/values';
import { type Cluster, canonicalJson, clusterKey } from '#runtime/bundle';
import { isSecret } from '#runtime/facts';
import { sendFacts } from '../facts/send.ts';
import type { Fleet } from '../fleet.ts';
import { reviewPath } from '../objects/installed.ts';
import { changesFor, joinReferences, type ObjectChanges, refuseForeign } from '../objects/objects.ts';
import { hasUnmarkedRights } from '../objects/older-rights.ts';
import { awaitServing, type ProbeFailure, probeFunction } from '../proof/probe.ts';
import { changeCluster } from '../stored/clusters.ts';
import { type ClusterRecord, connectionOf, senderKeyOf } from '../stored/connection.ts';
import { liveFacts, withPromisedRights, withRenewal } from './live-facts.ts';
import { type ConnectionPlan, planConnection } from './plan.ts';
import { retireRoutings } from './retire.ts';

export interface Connected {
  /** The plan that was carried out. It has snapshots in place of live facts if the function does not reach the cluster's API. */
  readonly plan: ConnectionPlan;
  readonly cluster: Cluster;
  /** Why the webhooks must not be applied yet. */
  readonly failure: ProbeFailure | undefined;
  /** Its credentials for live facts had stopped working, and new ones work. */
  readonly isRenewed?: boolean;
}

/** Finds out whether the function is ready for a plan. */
export type Verify = (fleet: Fleet, plan: ConnectionPlan) => Promise<ProbeFailure | undefined>;

const NOT_PROBED: Diagnostic = {
  severity: 'warning',
  code: 'not-probed',
  message: 'the function requires a client certificate, so this machine cannot probe it',
  help: 'run `postern doctor` once the cluster has the webhooks',
};

/** Each step can be repeated, and the cluster's present webhooks keep working after each. Throws `InputError`. */
export async function applyConnection(
  fleet: Fleet,
  plan: ConnectionPlan,
  verify: Verify = verifyFromHere,
): Promise<Connected> {
  const { request, before, connection, facts } = plan;
  const { name, mode, settings } = request;
  const client = fleet.cluster(connection.context);
  const rights = await rightsChanges(fleet, plan);
  const wider = withPromisedRights(fleet, plan);
  await client.apply((wider ? await rightsChanges(fleet, wider) : rights).apply).catch((error: unknown) => {
    // The old webhooks may refuse the sender. `sync` applies it again after the new ones, which leave it out.
    if (!connection.record.hasSender) throw error;
  });
  const field = needsCredentials(plan, rights) ? await liveFacts(fleet, connection.context) : facts.field;
  await fleet.archive.storeRoutings((plan.document.routings ?? []).map(({ routing }) => routing));
  await retireRoutings(fleet, plan);
  let cluster = await saveCluster(fleet, name, before, documentOf({ ...plan, facts: { ...facts, field } }));
  if (wider) await client.apply((await rightsChanges(fleet, plan)).apply);
  if (mode !== 'export' && [field, before?.facts].some((one) => one?.source === 'snapshot'))
    await sendFacts(fleet, name, connection.context);

  const { failure, isRenewed, ...verified } = await withRenewal(fleet, plan, cluster, () => verify(fleet, plan));
  ({ cluster } = verified);
  if (
    failure?.isFacts &&
    !plan.lacksSecrets &&
    facts.source === 'live' &&
    before?.facts?.source !== 'live' &&
    settings.facts === undefined
  ) {
    const fallback = await planConnection(fleet, {
      ...request,
      rotates: false,
      settings: { ...settings, facts: 'snapshot' },
    });
    const warning = {
      severity: 'warning',
      code: 'live-facts',
      message: `${name} gets snapshots, because ${failure.reason}`,
    } as const;
    return applyConnection(fleet, { ...fallback, diagnostics: [...fallback.diagnostics, warning] }, verify);
  }
  if (mode !== 'export') {
    await client.delete(rights.prune);
    cluster = await record(fleet, name, cluster, { rights: facts.objects.map(referenceOf) });
  }
  if (failure?.code === 'needs-certificate')
    return { plan: { ...plan, diagnostics: [...plan.diagnostics, NOT_PROBED] }, cluster, failure: undefined };
  // The user was warned of the Secrets, and all other bindings work.
  return { plan, cluster, isRenewed, failure: failure?.isFacts && plan.lacksSecrets ? undefined : failure };
}

/** The changes of the cluster's objects for facts. A sender is applied only by `sync`, and only with the image of postern.yaml. */
export async function rightsChanges(fleet: Fleet, plan: ConnectionPlan, isDryRun = false): Promise<ObjectChanges> {
  const { request, connection, facts } = plan;
  if (request.mode === 'export') return { apply: [], foreign: [], prune: [] };
  const client = fleet.cluster(connection.context);
  const wanted = [...facts.secrets, ...facts.objects];
  const changes = await (isDryRun
    ? changesWithoutSecrets(client, plan, wanted)
    : changesFor(client, wanted, connection.record.rights));
  // A kubeconfig that is of no use for live facts is refused in a dry run too, and before the account is created.
  if (needsCredentials(plan, changes)) await client.endpoint();
  const isApplied = facts.source === 'live' || (request.mode === 'sync' && fleet.project.image !== undefined);
  if (!isApplied) return { ...changes, apply: [] };
  if (!hasUnmarkedRights(plan.request.name, plan.before)) refuseForeign(changes.foreign);
  return changes;
}

/** Whoever plans may read no Secret. So the store says which ones the cluster has: they come and go with a source or a key of facts. */
async function changesWithoutSecrets(
  client: ClusterClient,
  { request, before, connection, facts }: ConnectionPlan,
  wanted: readonly JsonObject[],
): Promise<ObjectChanges> {
  const { rights: owned = [] } = connection.record;
  const isOpen = (one: JsonObject | ObjectReference): boolean => !isSecret(one);
  const changes = await changesFor(client, wanted.filter(isOpen), owned.filter(isOpen));
  const isSameKey =
    senderKeyOf(request.name, before) ===
    senderKeyOf(request.name, { connection, ...(facts.field && { facts: facts.field }) });
  const isSameSource = (before?.facts?.source ?? 'none') === facts.source;
  return {
    ...changes,
    apply: [...changes.apply, ...(isSameSource && isSameKey ? [] : wanted.filter(isSecret))],
    prune: [...(facts.source === 'live' ? [] : owned.filter(isSecret)), ...changes.prune],
  };
}

function needsCredentials({ request: { mode }, facts }: ConnectionPlan, rights: ObjectChanges): boolean {
  return facts.source === 'live' && mode !== 'export' && (!facts.field || rights.apply.length > 0 || mode === 'file');
}

/** The whole next document of a plan. It lists old objects too until they are deleted, so a run that is killed loses none. */
export function documentOf({ document, connection, facts }: ConnectionPlan): Cluster {
  const rights = joinReferences(facts.objects.map(referenceOf), connection.record.rights);
  return {
    ...document,
    ...(facts.field ? { facts: facts.field } : {}),
    connection: { ...connection, record: { ...connection.record, rights } },
  };
}

/** Notes in a cluster's document what was done in the cluster. */
export function record(fleet: Fleet, name: string, cluster: Cluster, changes: ClusterRecord): Promise<Cluster> {
  const connection = connectionOf(name, cluster);
  return saveCluster(fleet, name, cluster, {
    ...cluster,
    connection: { ...connection, record: { ...connection.record, ...changes } },
  });
}

/** Whether the store has this content already, with the signature of today's key. */
export async function isSaved(fleet: Fleet, name: string, before: Cluster, next: Cluster): Promise<boolean> {
  const content = ({ revision: _, createdAt: __, ...rest }: Cluster): string => canonicalJson(rest);
  return content(before) === content(next) && fleet.hasPresentSignature(clusterKey(name));
}

async function saveCluster(fleet: Fleet, name: string, before: Cluster | undefined, next: Cluster): Promise<Cluster> {
  return before && (await isSaved(fleet, name, before, next)) ? before : changeCluster(fleet.store, name, before, next);
}

/** A function behind a Service cannot be reached from this machine. */
const verifyFromHere: Verify = async (fleet, { request, connection, token, probeToken, served }) =>
  connection.service === undefined
    ? awaitServing(
        fleet,
        () => probeFunction(fleet, reviewPath(request.name, token), served.routing, probeToken),
        served,
      )
    : undefined;

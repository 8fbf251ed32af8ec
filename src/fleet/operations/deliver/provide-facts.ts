/** Stores a cluster's document together with what the function needs for its facts: rights, credentials or a snapshot. */

import { DeniedWritesError, hasCode, referenceOf } from '#cluster-client';
import type { Cluster } from '#runtime/bundle';
import { rightsChanges } from '../diff/diff.ts';
import { exceedsLastState } from '../facts/narrow-sources.ts';
import { sendFactsOnce } from '../facts/send.ts';
import type { Fleet } from '../fleet.ts';
import { readExistingObjects } from '../objects/objects.ts';
import { observeSnapshot } from '../observe/snapshot.ts';
import { needsCredentials, type Plan } from '../plan/plan.ts';
import { liveFacts } from './live-facts.ts';
import { saveCluster, updateRecord } from './record.ts';
import { retireRoutings } from './retire.ts';

/** How a delivery provides facts. `cluster` is the document as it is stored by now. Each method throws `InputError`. */
export interface FactsProvider {
  save(fleet: Fleet, plan: Plan): Promise<SavedCluster>;
  /** Removes what the facts no longer need, after the probe. Returns the stored document. */
  prune(fleet: Fleet, plan: Plan, cluster: Cluster): Promise<Cluster>;
  /** Whether the last state of the failing sources has all that the wanted policies read. */
  isLastStateEnough(fleet: Fleet, plan: Plan, cluster: Cluster): Promise<boolean>;
}

export interface SavedCluster {
  /** The cluster's document as it is stored by now. Further writes must start from this one. */
  readonly cluster: Cluster;
  /** The objects that the cluster's present policies have denied. That can be why a probe fails. */
  readonly denied?: DeniedWritesError | undefined;
}

/** For a command without access to the cluster. Its rendering has already allowed for the stored snapshot. */
export const IN_STORE_ONLY: FactsProvider = {
  save: async (fleet, plan) => ({ cluster: await save(fleet, plan, plan.document) }),
  prune: async (_fleet, _plan, cluster) => cluster,
  isLastStateEnough: async () => true,
};

interface ProviderOptions {
  /** The delivery applies denied objects again after the new policies, so a denial need not stop it. */
  readonly canRetryDenied: boolean;
}

/** For a command that applies the objects for facts itself. */
export function provideInCluster(options: ProviderOptions): FactsProvider {
  return {
    save: (fleet, plan) => saveWithFacts(fleet, plan, options),

    async prune(fleet, { request, connection, changes, facts }, cluster) {
      await fleet.cluster(connection.context).delete(changes.rights.prune);
      return updateRecord(fleet, request.name, cluster, { rights: facts.objects.map(referenceOf) });
    },

    // The snapshot is read again, because the plan has the one from before this sync.
    async isLastStateEnough({ store }, { request, published }, cluster) {
      const snapshot = await observeSnapshot(store, request.name, cluster);
      return snapshot?.kind !== 'stored' || !exceedsLastState(snapshot.sources, published.views.wanted);
    },
  };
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
    if (!hasCode(error, 'denied')) throw error;
  });
}

/**
 * Applies the rights for facts, stores the cluster's document, and sends a snapshot if one is needed. The rights must
 * come before the document that promises the facts, and the first snapshot after it.
 */
async function saveWithFacts(fleet: Fleet, plan: Plan, { canRetryDenied }: ProviderOptions): Promise<SavedCluster> {
  const { request, before, connection, document, facts, changes } = plan;

  // `interim` still has the rights that only the old document needs. They are taken away once the new one is stored.
  const applying = facts.interim
    ? applyRights(fleet, plan, facts.interim)
    : fleet.cluster(connection.context).apply(changes.rights.apply);
  let denied: DeniedWritesError | undefined;
  await applying.catch((error: unknown) => {
    // The old policies may refuse these objects. Live facts cannot begin without their account.
    const canWait = canRetryDenied && hasCode(error, 'denied') && before?.facts?.source === 'live';
    if (!connection.record.hasSender && !canWait) throw error;
    if (error instanceof DeniedWritesError) denied = error;
  });

  const live = needsCredentials(plan)
    ? await liveFacts(fleet, connection.context).catch((error: unknown) => Promise.reject(denied ?? error))
    : undefined;
  const cluster = await save(fleet, plan, { ...document, ...(live && { facts: live }) });
  if (facts.interim) await (canRetryDenied ? tryToApplyRights(fleet, plan) : applyRights(fleet, plan));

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

/** The delivery of a direct sync, which applies the objects itself. */

import type { ClusterClient } from '#cluster-client';
import type { Fleet } from '../fleet.ts';
import { chooseSyncDefaults } from '../plan/defaults.ts';
import { inspectCluster, refuseUndeliverable } from '../plan/in-cluster.ts';
import { readRenderInput } from '../plan/input.ts';
import { observeWithAccess } from '../plan/observation.ts';
import { withOneListing } from '../plan/one-listing.ts';
import { refuseUnlistedOpenShift } from '../plan/platform-namespaces.ts';
import { requireSwitchRights } from '../plan/present.ts';
import { refuseRestoredStore } from '../plan/restored-store.ts';
import { listSuspendedBindings } from '../plan/suspended-bindings.ts';
import { applyPlan } from './apply.ts';
import type { Delivery, DeliveryResult } from './delivery.ts';
import { claimOwnNamespace } from './own-namespace.ts';

export const TO_CLUSTER: Delivery<DeliveryResult> = {
  async observe(fleet, asked, before, channel) {
    const client = withOneListing(fleet.cluster(asked.settings.context ?? asked.name));
    const known = await observeWithAccess(readingWith(client, fleet), asked, before, { checksOwner: true });

    // The former owner knows the token in use, and would still take the cluster for its own.
    const needsNewToken = known.isTakenOver && asked.credentials.kind === 'derived';
    const request = needsNewToken ? { ...asked, rotates: true } : asked;
    const input = await readRenderInput(
      fleet,
      { ...known, request, before, last: before },
      channel,
      chooseSyncDefaults(asked),
    );
    if (!known.isTakenOver) await refuseRestoredStore(fleet, input, known.observed.installed);
    return { input, present: { document: before }, advice: [], client, isComplete: false };
  },

  async inspect(fleet, observed, target) {
    const basis = await inspectCluster(readingWith(observed.client, fleet), observed, target, { withAdmission: true });
    if (!basis.input.request.keepsSuspensions) return basis;
    return { ...basis, present: { ...basis.present, withheldBindings: listSuspendedBindings(basis, target) } };
  },

  async check(fleet, plan) {
    await refuseUndeliverable(fleet, plan);
    await refuseUnlistedOpenShift(fleet, plan);
    if (!plan.request.isDryRun)
      await requireSwitchRights(fleet.cluster(plan.connection.context), plan, plan.changes.webhooks);
  },

  async deliver(fleet, plan, planner) {
    // A promotion, a rollback and a refresh deliver only what follows from a revision. The namespace comes first, because
    // the new policies might deny it.
    const claimed = plan.request.keepsSuspensions ? plan : await claimOwnNamespace(fleet, plan);
    return applyPlan(fleet, claimed, planner);
  },
};

function readingWith(client: ClusterClient | undefined, fleet: Fleet): Fleet {
  return client ? { ...fleet, cluster: () => client } : fleet;
}

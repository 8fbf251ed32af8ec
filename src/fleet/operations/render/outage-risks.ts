/** What an outage does to a cluster besides what its fail mode promises. This holds with and without a prefilter. */

import { type DenyCount, denyBindingsIn, timeoutWarnings } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import { viewOf } from '#engine/policy';
import { webhookSettingsOf } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { unlessLost, type View } from '../bundles/archive.ts';
import { connectionOf, declaredIn } from '../documents/connection.ts';
import { recordedWayOf } from '../documents/last-delivery.ts';
import type { Fleet } from '../fleet.ts';
import { wantedNativeCopies } from '../installation/native-copies.ts';
import { waitsForProbeWarning } from './default-warnings.ts';
import { patchWarnings } from './patch-warnings.ts';

/** These fields become part of a cluster in `status -o json`, so they must keep their names. */
export interface OutageRisks {
  /** Absent for a cluster without `Deny` bindings. */
  readonly denyBindings?: DenyCount;
  /** The warnings about a missing probe, timeouts and patches, as the plan has them. Absent if there is none. */
  readonly outageWarnings?: readonly Diagnostic[];
}

/**
 * Returns the counts of Deny bindings and the warnings that matter in an outage. The result is empty when the routing
 * or the bundle is lost. Rejects with `StoreError`.
 */
export async function outageRisksIn(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  served: View & { readonly routing: string },
): Promise<OutageRisks> {
  const routing = await unlessLost(fleet.archive.routing(served.routing));
  const compiled = routing && (await unlessLost(fleet.archive.policies(served.digest)));
  if (!routing || !compiled) return {};

  const copies = await wantedNativeCopies(fleet, name, cluster, served);
  const view = viewOf(compiled, { ...served, cluster: name, now: fleet.now() });
  const denyBindings = denyBindingsIn(routing, view, copies.policies);
  const outageWarnings = [
    ...(waitsForProbe(fleet, name, cluster) ? [waitsForProbeWarning(connectionOf(name, cluster))] : []),
    ...timeoutWarnings(routing, view),
    ...patchWarnings(routing, view, copies, connectionOf(name, cluster), await fleet.testedObjects?.()),
  ];

  return { ...(denyBindings.total > 0 && { denyBindings }), ...(outageWarnings.length > 0 && { outageWarnings }) };
}

/** Whether a cluster should fail closed, and its last export has left it open for lack of a probe. */
function waitsForProbe({ project }: Fleet, name: string, cluster: Cluster): boolean {
  const { failClosed, record } = connectionOf(name, cluster);
  const settings = declaredIn(project, name);
  const needsEarlierProbe = recordedWayOf(record).proof === 'earlier-probe';
  const isLeftOpen = failClosed === undefined && needsEarlierProbe && record.hasDefaults && !record.mayFailClosed;
  return Boolean(isLeftOpen && settings && webhookSettingsOf(project, settings).failClosed);
}

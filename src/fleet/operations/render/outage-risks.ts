/** What an outage does to a cluster besides what its fail mode promises. This holds with and without a prefilter. */

import { type DenyCount, denyBindingsIn, patchDependencies, type Routing, timeoutWarnings } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import { type CompiledPolicies, viewOf } from '#engine/policy';
import { groupsOf } from '#engine/values';
import type { Cluster } from '#runtime/bundle';
import { unlessLost, type View } from '../bundles/archive.ts';
import { type Connection, connectionOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { wantedNativeCopies } from '../installation/native-copies.ts';
import { LOCAL_SERVICE } from '../pods/local-copy.ts';

/** These fields become part of a cluster in `status -o json`, so they must keep their names. */
export interface OutageRisks {
  /** Absent for a cluster without `Deny` bindings. */
  readonly denyBindings?: DenyCount;
  /** The warnings `timeouts-add-up` and `depends-on-patch`, as the plan has them. Absent if there is none. */
  readonly outageWarnings?: readonly Diagnostic[];
}

const PATCH_REMEDIES = [
  '`postern check --outage` lists the workloads. Write the patched values into their manifests',
  'give the validation `failurePolicy: Ignore`',
  'or run a local copy (docs/guides/fail-modes.md#a-denial-that-depends-on-a-patch)',
].join(', ');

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

  const { policies: native } = await wantedNativeCopies(fleet, name, cluster, served);
  const view = viewOf(compiled, { ...served, cluster: name, now: fleet.now() });
  const denyBindings = denyBindingsIn(routing, view, native);
  const outageWarnings = [
    ...timeoutWarnings(routing),
    ...patchWarnings(routing, view, native, connectionOf(name, cluster)),
  ];

  return { ...(denyBindings.total > 0 && { denyBindings }), ...(outageWarnings.length > 0 && { outageWarnings }) };
}

/**
 * Warns of validations that an object may satisfy only through a mutation's patch, which an outage skips. Validations
 * that depend on the same mutations share a warning. `native` names the policies that the API server runs too.
 *
 * A cluster with a local copy gets none, because that copy goes on patching while the function is down.
 */
export function patchWarnings(
  routing: Routing,
  view: CompiledPolicies,
  native: readonly string[],
  { service }: Connection,
): readonly Diagnostic[] {
  if (service === LOCAL_SERVICE) return [];

  const byValidation = groupsOf(patchDependencies(routing, view, native), ({ validation }) => validation).map(
    (pairs) => ({ validation: pairs[0].validation, mutations: pairs.map(({ mutation }) => mutation) }),
  );

  return groupsOf(byValidation, ({ mutations }) => String(mutations)).map((group) => {
    const validations = group.map(({ validation }) => validation);
    const { mutations } = group[0];
    return {
      severity: 'warning',
      code: 'depends-on-patch',
      message: `an object may satisfy ${validations.join(', ')} only through a patch of ${mutations.join(', ')}. An outage skips the patch and refuses that object, also a Pod that replaces another after a drain`,
      lists: [validations, mutations],
      help: PATCH_REMEDIES,
    };
  });
}

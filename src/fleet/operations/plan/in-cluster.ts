/** Completes and checks the plan of a cluster that this machine can reach. */

import type { Diagnostic } from '#engine/diagnostics';
import { findNamespaces } from '#snapshots';
import type { ClusterTarget } from '../diff/sides.ts';
import { providedScope } from '../facts/send.ts';
import { unservedLookups } from '../facts/unserved.ts';
import type { Fleet } from '../fleet.ts';
import { refuseForeign } from '../objects/objects.ts';
import { findOriginals } from '../objects/originals.ts';
import { roleNamespaces } from '../render/namespace-roles.ts';
import { findDeniedObjects } from './denied-objects.ts';
import { needsCredentials, type Plan, type PlanBasis } from './plan.ts';
import { platformWarnings } from './platform-namespaces.ts';
import { type ReadOptions, readPresentObjects } from './present.ts';

/**
 * Reads what the cluster has of the objects in `target`. If it lacks a namespace that needs a Role, the result only has
 * an input that says so, and is not complete. Throws `InputError`, `StoreError` or `BundleError`.
 */
export async function inspectCluster(
  fleet: Fleet,
  basis: PlanBasis,
  target: ClusterTarget,
  options: ReadOptions,
): Promise<PlanBasis> {
  const { input } = basis;
  const absentNamespaces = input.given.absentNamespaces ? [] : await findAbsentNamespaces(fleet, target);
  if (absentNamespaces.length > 0)
    return { ...basis, input: { ...input, given: { ...input.given, absentNamespaces } } };

  const present = await readPresentObjects(fleet, target, input.published.documents.before, options);
  const { excepted, warnings } = await findDeniedObjects(fleet, input, target, present);
  const advice = [
    ...(await clusterWarnings(fleet, target)),
    ...(options.withAdmission ? await originalWarnings(fleet, target) : []),
    ...warnings,
  ];
  return { input, present: { ...present, excepted }, advice, isComplete: true };
}

/** Throws `InputError` if a plan would replace an object that postern did not make, or cannot get live facts. */
export async function refuseUndeliverable(fleet: Fleet, plan: Plan): Promise<void> {
  const { rights, webhooks, native } = plan.changes;
  refuseForeign([...rights.foreign, ...webhooks.foreign, ...native.foreign]);

  // A kubeconfig that is of no use for live facts is refused in a dry run too, and before the account is created.
  if (needsCredentials(plan)) await fleet.cluster(plan.connection.context).endpoint();
}

async function findAbsentNamespaces(fleet: Fleet, { connection, facts }: ClusterTarget): Promise<readonly string[]> {
  const named = await findNamespaces(fleet.cluster(connection.context), roleNamespaces(facts.objects));
  return [...named.keys()].filter((name) => named.get(name) === false);
}

async function clusterWarnings(
  fleet: Fleet,
  { connection, observed, document }: ClusterTarget,
): Promise<readonly Diagnostic[]> {
  const client = fleet.cluster(connection.context);
  const unserved = await unservedLookups(client, providedScope(document.routings ?? [], connection.secretParams));
  return [
    ...unserved.map((message): Diagnostic => ({ severity: 'warning', code: 'unserved-look-up', message })),
    ...(await platformWarnings(client, connection, observed)),
  ];
}

/** Warns of the cluster's own native policies that overrule postern's. */
async function originalWarnings(
  fleet: Fleet,
  { request, connection: { context }, served }: ClusterTarget,
): Promise<readonly Diagnostic[]> {
  const { found, needed } = await findOriginals({ client: fleet.cluster(context), context }, fleet.archive, served);
  const messages = [...found.map((text) => (request.isDryRun ? `after this sync, ${text}` : text)), ...needed];
  return messages.map((message) => ({ severity: 'warning', code: 'native-twin', message }));
}

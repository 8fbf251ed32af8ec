/**
 * Names the namespaces in which a platform runs its own workloads, and which policies apply to. Only postern.yaml
 * excludes them, because an export does not see which platform a cluster has.
 */

import { someOf } from '#authoring/output';
import { type ClusterClient, referenceOf } from '#cluster-client';
import { AKS_LABEL, excludedNamespacesOf } from '#compiler/webhook';
import { type Diagnostic, InputError } from '#engine/diagnostics';
import { isExcluded } from '#engine/webhook';
import { type Connection, routingOptionsOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import type { Observation } from '../observe/observation.ts';
import { OPENSHIFT_NAMESPACES, openShiftExclusions } from '../observe/openshift.ts';
import { isInIncident } from './incident.ts';
import type { Plan } from './plan.ts';

/**
 * Warns of the namespaces of AKS or OpenShift that are not excluded from policies. Throws `InputError` when the
 * namespaces cannot be listed.
 */
export async function platformWarnings(
  client: ClusterClient,
  connection: Connection,
  { isOpenShift }: Observation,
): Promise<readonly Diagnostic[]> {
  const excluded = excludedNamespacesOf(routingOptionsOf(connection));
  const listEnforcedNamespaces = async (selector?: string): Promise<readonly string[]> => {
    const found = await client.list({ resource: 'namespaces', ...(selector && { selector }) });
    return found.map((namespace) => referenceOf(namespace).name).filter((name) => !isExcluded(excluded, name));
  };

  const ofAks = connection.provider === 'aks' ? await listEnforcedNamespaces(`${AKS_LABEL}=aks`) : [];
  // `isExcluded` only matches a name against patterns here.
  const ofOpenShift = isOpenShift
    ? (await listEnforcedNamespaces()).filter((name) => isExcluded(OPENSHIFT_NAMESPACES, name))
    : [];

  return [
    ...namespacesWarning(ofAks, {
      code: 'aks-namespaces',
      message: `policies also apply in these namespaces, which have the label ${AKS_LABEL}=aks: ${ofAks.join(', ')}`,
      help: 'add those of AKS add-ons to `excludedNamespaces`',
    }),
    ...namespacesWarning(ofOpenShift, {
      code: 'openshift-namespaces',
      message: `policies also apply where OpenShift runs etcd, the API server and the network: ${someOf(ofOpenShift, 'namespaces')}`,
      help: `add ${OPENSHIFT_NAMESPACES.join(' and ')} to \`excludedNamespaces\``,
    }),
  ];
}

/**
 * Throws `InputError` if a sync that publishes would deliver policies to an OpenShift cluster that has no
 * `excludedNamespaces` at all. In an incident, the warning of `platformWarnings` is all that remains.
 */
export async function refuseUnlistedOpenShift(fleet: Fleet, plan: Plan): Promise<void> {
  const { request, observed, connection } = plan;
  if (!observed.isOpenShift || request.noPublish || request.settings.excludedNamespaces) return;
  if (await isInIncident(fleet, plan)) return;

  const names = await openShiftExclusions(fleet.cluster(connection.context), observed.kubernetes);
  throw new InputError(
    `it was left alone, because policies would apply where OpenShift runs etcd, the API server and the network. Give the cluster \`excludedNamespaces: [${names.join(', ')}]\``,
  );
}

function namespacesWarning(names: readonly string[], text: Omit<Diagnostic, 'severity'>): readonly Diagnostic[] {
  return names.length === 0 ? [] : [{ severity: 'warning', ...text }];
}

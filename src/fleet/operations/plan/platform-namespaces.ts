/**
 * Names the namespaces in which a platform runs its own workloads, and which policies apply to. None is excluded by
 * default: on another platform, a user could create a namespace of that name.
 */

import { someOf } from '#authoring/output';
import { type ClusterClient, referenceOf } from '#cluster-client';
import { AKS_LABEL, excludedNamespacesOf } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import { isExcluded } from '#engine/webhook';
import { type Connection, routingOptionsOf } from '../documents/connection.ts';
import type { Observation } from '../observe/observation.ts';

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
      help: `set \`excludedNamespaces: [kube-system, kube-node-lease, ${OPENSHIFT_NAMESPACES.join(', ')}]\``,
    }),
  ];
}

/** OpenShift lets no user request a project with such a name. */
const OPENSHIFT_NAMESPACES = ['openshift', 'openshift-*'];

function namespacesWarning(names: readonly string[], text: Omit<Diagnostic, 'severity'>): readonly Diagnostic[] {
  return names.length === 0 ? [] : [{ severity: 'warning', ...text }];
}

/**
 * Lists the objects that postern can install in a cluster, so that no policy refuses them while they are unchanged.
 *
 * The list has the objects of all settings, and not only those that a cluster has now. When a setting drops an object,
 * the new webhooks judge its deletion.
 */

import type { ObjectReference } from '#cluster-client';
import type { OwnObjects } from '#compiler/native';
import { excludedNamespacesOf } from '#compiler/webhook';
import { apiGroupOf, DEFAULT_VERSION } from '#engine/kubernetes';
import type { FactsScope } from '#runtime/facts';
import { type Connection, OWN_NAMESPACE, routingOptionsOf } from '../documents/connection.ts';
import { recordedWayOf } from '../documents/last-delivery.ts';
import { resourceOf } from '../facts/rights.ts';
import { type Installation, installedReferences } from './installation.ts';

/** A param in another namespace gets a Role there. */
const SCOPE: FactsScope = {
  namespaces: true,
  access: true,
  params: [{ apiVersion: 'v1', kind: 'ConfigMap', resource: 'configmaps', namespaced: true, namespace: 'default' }],
};

/** Everything is switched on. Only the kinds and names of its objects are used, so the values are placeholders. */
const EVERYTHING: Omit<Required<Installation>, 'source' | 'credentials'> = {
  project: { store: 's3://bucket', url: 'https://function.invalid', publicKeys: [], image: 'postern' },
  name: 'cluster',
  settings: { sender: true },
  made: [],
  audited: [],
  reports: 'write',
  hasPriority: true,
  hasCopy: true,
  certificate: undefined,
  reserve: undefined,
  kubernetes: DEFAULT_VERSION,
};

/** The source of facts and the sender's store each choose among objects, so all their combinations are rendered. */
function possibleObjects(): readonly ObjectReference[] {
  const credentials = [{ senderKey: '' }, { senderKey: '', keys: [''] }];
  return (['live', 'snapshot'] as const).flatMap((source) =>
    credentials.flatMap((credentials) => installedReferences({ ...EVERYTHING, source, credentials }, SCOPE)),
  );
}

function summarize(references: readonly ObjectReference[]): OwnObjects {
  const distinct = (values: readonly string[]): readonly string[] => [...new Set(values)].sort();
  return {
    apiGroups: distinct(references.map(({ apiVersion }) => apiGroupOf(apiVersion))),
    resources: distinct(references.map(({ kind }) => resourceOf(kind))),
    names: distinct(references.map(({ name }) => name)),
  };
}

const POSSIBLE = possibleObjects();
const OUTSIDE_OWN_NAMESPACE = summarize(POSSIBLE.filter(({ namespace }) => namespace !== OWN_NAMESPACE));
const IN_OWN_NAMESPACE: OwnObjects = {
  ...summarize(POSSIBLE.filter(({ namespace }) => namespace === OWN_NAMESPACE)),
  namespace: OWN_NAMESPACE,
};

/**
 * Returns the objects for which a cluster's webhooks and native copies skip deletions and updates without a change.
 *
 * Those in postern's namespace count only for an export, because a direct sync does not send unchanged objects, and
 * only until a sender makes that an excluded namespace.
 */
export function ownObjectsOf(connection: Connection): readonly OwnObjects[] {
  const { replacesObjects } = recordedWayOf(connection.record);
  const isExcluded = excludedNamespacesOf(routingOptionsOf(connection)).includes(OWN_NAMESPACE);
  return replacesObjects || isExcluded ? [OUTSIDE_OWN_NAMESPACE] : [OUTSIDE_OWN_NAMESPACE, IN_OWN_NAMESPACE];
}

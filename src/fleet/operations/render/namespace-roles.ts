/**
 * Adapts postern's roles to a cluster that may lack some of the namespaces which policies name.
 *
 * A Role cannot be applied to a namespace that does not exist, and Flux would then apply none of the cluster's files.
 * So until a namespace is known to exist, the rules of its Role go into the ClusterRole of the same name. A param that
 * appears there later counts at once, and the next sync narrows the right.
 */

import { referenceOf } from '#cluster-client';
import type { Diagnostic } from '#engine/diagnostics';
import { isList, type JsonObject, objectsAt } from '#engine/values';
import { wayOf } from '#fleet/project';
import { FACTS_ACCOUNT, rule } from '#runtime/facts/reader-rights.ts';
import { mayLackNamespace } from '#snapshots';
import type { FactsSource } from '../installation/installation.ts';
import type { RenderInput } from './input.ts';

/** The namespaces of the Roles among some objects, except those that every cluster has. */
export function roleNamespaces(objects: readonly JsonObject[]): readonly string[] {
  const roles = objects.map(referenceOf).filter(({ kind }) => kind === 'Role');
  return [...new Set(roles.map(({ namespace }) => namespace).filter(mayLackNamespace))];
}

/** Returns the namespaces of the Roles among `objects` that the cluster is not known to have. */
export function unseenNamespaces(
  input: RenderInput,
  source: FactsSource,
  objects: readonly JsonObject[],
): readonly string[] {
  const { observed, given } = input;
  const { snapshot } = observed;
  const named = roleNamespaces(objects);

  if (!isReportedBySender(input, source)) return named.filter((name) => given.absentNamespaces?.includes(name));
  if (snapshot?.kind === 'stored') return named.filter((name) => !snapshot.namespaces.includes(name));

  // Without a snapshot, as after the loss of the store, the Roles of earlier files stay.
  return named.filter((name) => !given.exportedRoles?.includes(name));
}

/**
 * Whether only the sender's snapshot can tell which namespaces exist, because an export has no access to the cluster.
 */
export function isReportedBySender({ request }: RenderInput, source: FactsSource): boolean {
  return wayOf(request.delivery).needsNamespaceReport && source === 'snapshot';
}

/**
 * Drops the objects in `unseen` namespaces. The rules of such a Role, except those for Secrets, move into the
 * ClusterRole of the same name. With `asksSender`, the sender may read the namespaces of the Roles, to tell which
 * exist.
 */
export function withApplicableRoles(
  objects: readonly JsonObject[],
  unseen: readonly string[],
  asksSender: boolean,
): readonly JsonObject[] {
  const named = roleNamespaces(objects);
  if (named.length === 0) return objects;

  const inapplicable = objects.filter((object) => unseen.includes(referenceOf(object).namespace ?? ''));

  const addedRules = (name: string): readonly JsonObject[] => [
    ...(asksSender && name === FACTS_ACCOUNT.name ? [rule('', ['namespaces'], ['list', 'watch'], named)] : []),
    ...inapplicable
      .filter((object) => referenceOf(object).name === name)
      .flatMap((role) => objectsAt(role, 'rules'))
      // In a ClusterRole, such a rule would open Secrets in all namespaces. So it waits until its namespace is seen.
      .filter(({ resources }) => !(isList(resources) && resources.includes('secrets'))),
  ];

  return objects
    .filter((object) => !inapplicable.includes(object))
    .map((object) => {
      const { kind, name } = referenceOf(object);
      return kind === 'ClusterRole'
        ? { ...object, rules: [...objectsAt(object, 'rules'), ...addedRules(name)] }
        : object;
    });
}

export function unseenNamespaceWarning(namespace: string): Diagnostic {
  return {
    severity: 'warning',
    code: 'unseen-namespace',
    message: `the namespace \`${namespace}\` has not been seen in the cluster, so postern may read what policies name there in all namespaces, except Secrets`,
    help: 'the first sync after it was seen narrows that right to the namespace, and adds its Secrets',
  };
}

/**
 * GKE Autopilot and AKS Automatic add exclusions of their own namespaces to the objects that they store. This file
 * removes them before a comparison, because asking the cluster what it would add needs the right to write.
 */

import { excludedNamespacesOf, PROVIDER_FACTS } from '#compiler/webhook';
import { NAMESPACE_NAME } from '#engine/kubernetes';
import { isList, type JsonObject, objectAt, objectsAt, stringAt } from '#engine/values';
import { isExcluded } from '#engine/webhook';
import { type Connection, routingOptionsOf } from '../documents/connection.ts';

/** Whether a cluster's provider may exclude a namespace. `undefined` for a provider that excludes none. */
export type Exemptions = ((namespace: string) => boolean) | undefined;

/** A provider may exclude its own namespaces, and those that the cluster's settings leave without policies anyway. */
export function exemptionsOf(connection: Connection): Exemptions {
  const { managedNamespaces } = PROVIDER_FACTS[connection.provider];
  const excluded = excludedNamespacesOf(routingOptionsOf(connection));
  return managedNamespaces && ((namespace) => managedNamespaces.test(namespace) || isExcluded(excluded, namespace));
}

/** Lists the namespaces that the `actual` webhook excludes by name, and neither `wanted` nor the provider should. */
export function listAddedExclusions(
  actual: JsonObject,
  wanted: JsonObject | undefined,
  isExempt: NonNullable<Exemptions>,
): readonly string[] {
  const { excluded } = splitRequirements(wanted);
  return splitRequirements(actual).excluded.filter((name) => !excluded.includes(name) && !isExempt(name));
}

/** Returns a stored object without the provider's exclusions of namespaces that `wanted` does not have. */
export function withoutManagedNamespaces(actual: JsonObject, wanted: JsonObject, isExempt: Exemptions): JsonObject {
  if (!isExempt) return actual;

  switch (stringAt(wanted, 'kind')) {
    case 'MutatingWebhookConfiguration': {
      const wantedWebhooks = objectsAt(wanted, 'webhooks');
      const webhooks = objectsAt(actual, 'webhooks').map((webhook, index) =>
        withWantedExclusions(webhook, wantedWebhooks[index], isExempt),
      );
      return { ...actual, webhooks };
    }
    case 'MutatingAdmissionPolicy':
    case 'ValidatingAdmissionPolicy': {
      const actualMatch = objectAt(actual, 'spec', 'matchConstraints') ?? {};
      const wantedMatch = objectAt(wanted, 'spec', 'matchConstraints');
      const matchConstraints = withWantedExclusions(actualMatch, wantedMatch, isExempt);
      return { ...actual, spec: { ...objectAt(actual, 'spec'), matchConstraints } };
    }
    default:
      return actual;
  }
}

/**
 * Replaces the exclusions in the `namespaceSelector` of `actual` with those of `wanted`, if the only difference is
 * extra exempt namespaces. The provider may have put their names into a new requirement or into an existing one.
 */
function withWantedExclusions(
  actual: JsonObject,
  wanted: JsonObject | undefined,
  isExempt: NonNullable<Exemptions>,
): JsonObject {
  const actualParts = splitRequirements(actual);
  const wantedParts = splitRequirements(wanted);
  const excludesAllWanted = wantedParts.excluded.every((name) => actualParts.excluded.includes(name));
  if (!excludesAllWanted || listAddedExclusions(actual, wanted, isExempt).length > 0) return actual;

  // Lists are compared by position, so the exclusions go where `wanted` has them. The actual other requirements fill
  // the remaining places in their order, so that an edit of one of them still shows.
  const unplaced = [...actualParts.others];
  const placed = wantedParts.all.flatMap((requirement) =>
    isExclusion(requirement) ? [requirement] : unplaced.splice(0, 1),
  );

  const selector = objectAt(actual, 'namespaceSelector');
  return { ...actual, namespaceSelector: { ...selector, matchExpressions: [...placed, ...unplaced] } };
}

interface SelectorParts {
  readonly all: readonly JsonObject[];
  /** Names of namespaces. */
  readonly excluded: readonly string[];
  /** The requirements that exclude no namespace by its name. */
  readonly others: readonly JsonObject[];
}

function splitRequirements(match: JsonObject | undefined): SelectorParts {
  const all = objectsAt(match, 'namespaceSelector', 'matchExpressions');
  const excluded = all.filter(isExclusion).flatMap(({ values }) => (isList(values) ? values.map(String) : []));
  return { all, excluded, others: all.filter((requirement) => !isExclusion(requirement)) };
}

function isExclusion({ key, operator }: JsonObject): boolean {
  return key === NAMESPACE_NAME && operator === 'NotIn';
}

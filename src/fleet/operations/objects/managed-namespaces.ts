/**
 * GKE Autopilot and AKS Automatic add exclusions of their own namespaces to the objects that they store. This file
 * removes them before a comparison, because asking the cluster what it would add needs the right to write.
 */
import { PROVIDER_FACTS, type Provider } from '#compiler/webhook';
import { NAMESPACE_NAME } from '#engine/kubernetes';
import { isList, type JsonObject, objectAt, objectsAt, stringAt } from '#engine/values';

/** Returns a stored object without the exclusions of the provider's namespaces that `wanted` does not have. */
export function withoutManagedNamespaces(actual: JsonObject, wanted: JsonObject, provider: Provider): JsonObject {
  const { managedNamespaces } = PROVIDER_FACTS[provider];
  if (!managedNamespaces) return actual;

  switch (stringAt(wanted, 'kind')) {
    case 'MutatingWebhookConfiguration': {
      const wantedWebhooks = objectsAt(wanted, 'webhooks');
      const webhooks = objectsAt(actual, 'webhooks').map((webhook, index) =>
        withWantedExclusions(webhook, wantedWebhooks[index], managedNamespaces),
      );
      return { ...actual, webhooks };
    }
    case 'MutatingAdmissionPolicy':
    case 'ValidatingAdmissionPolicy': {
      const actualMatch = objectAt(actual, 'spec', 'matchConstraints') ?? {};
      const wantedMatch = objectAt(wanted, 'spec', 'matchConstraints');
      const matchConstraints = withWantedExclusions(actualMatch, wantedMatch, managedNamespaces);
      return { ...actual, spec: { ...objectAt(actual, 'spec'), matchConstraints } };
    }
    default:
      return actual;
  }
}

/**
 * Replaces the exclusions in the `namespaceSelector` of `actual` with those of `wanted`, if the only difference is
 * extra `managed` namespaces. The provider may have put their names into a new requirement or into an existing one.
 */
function withWantedExclusions(actual: JsonObject, wanted: JsonObject | undefined, managed: RegExp): JsonObject {
  const actualParts = splitRequirements(actual);
  const wantedParts = splitRequirements(wanted);
  const excludesAllWanted = wantedParts.excluded.every((name) => actualParts.excluded.includes(name));
  const addsOnlyManaged = actualParts.excluded.every(
    (name) => wantedParts.excluded.includes(name) || managed.test(name),
  );
  if (!excludesAllWanted || !addsOnlyManaged) return actual;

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

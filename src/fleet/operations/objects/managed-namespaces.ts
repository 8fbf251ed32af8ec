/**
 * GKE Autopilot adds exclusions of its own namespaces to the objects that it stores. This file removes them before a
 * comparison, because asking the cluster what it would add needs the right to write.
 */
import { PROVIDERS, type Provider } from '#compiler/webhook';
import { NAMESPACE_NAME } from '#engine/kubernetes';
import { isList, type JsonObject, objectAt, objectsAt, stringAt } from '#engine/values';

/** Returns a stored object without the exclusions of the provider's namespaces that `wanted` does not have. */
export function withoutManagedNamespaces(actual: JsonObject, wanted: JsonObject, provider: Provider): JsonObject {
  const { managedNamespaces } = PROVIDERS[provider];
  if (!managedNamespaces) return actual;
  const kind = stringAt(wanted, 'kind');
  if (kind === 'MutatingWebhookConfiguration') {
    const own = objectsAt(wanted, 'webhooks');
    const webhooks = objectsAt(actual, 'webhooks').map((webhook, index) =>
      restored(webhook, own[index], managedNamespaces),
    );
    return { ...actual, webhooks };
  }
  if (kind !== 'ValidatingAdmissionPolicy') return actual;
  const [stored = {}, own] = [actual, wanted].map((object) => objectAt(object, 'spec', 'matchConstraints'));
  const spec = { ...objectAt(actual, 'spec'), matchConstraints: restored(stored, own, managedNamespaces) };
  return { ...actual, spec };
}

/**
 * Replaces the exclusions in the `namespaceSelector` of `actual` with those of `wanted`, if the only difference is
 * extra `managed` namespaces. The provider may have put their names into a new requirement or into an existing one.
 */
function restored(actual: JsonObject, wanted: JsonObject | undefined, managed: RegExp): JsonObject {
  const [has, needs] = [splitRequirements(actual), splitRequirements(wanted)];
  const isSame =
    needs.excluded.every((name) => has.excluded.includes(name)) &&
    has.excluded.every((name) => needs.excluded.includes(name) || managed.test(name));
  if (!isSame) return actual;
  const others = [...has.others];
  const matchExpressions = needs.all.flatMap((requirement) =>
    isExclusion(requirement) ? [requirement] : others.splice(0, 1),
  );
  const selector = objectAt(actual, 'namespaceSelector');
  return { ...actual, namespaceSelector: { ...selector, matchExpressions: [...matchExpressions, ...others] } };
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

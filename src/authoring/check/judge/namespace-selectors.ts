/** What policies read of a namespace's labels, and how to evaluate them while some labels are not known. */
import { type AdmissionRequest, type MatchResources, NAMESPACE_NAME } from '#engine/kubernetes';
import { type CompiledPolicy, expressionsOf, readsName } from '#engine/policy';

/** Lists the keys of the labels that the namespace selectors of a policy and its bindings test. */
export function selectedLabels({ matchConstraints, bindings }: CompiledPolicy): readonly string[] {
  return [matchConstraints, ...bindings.map(({ matchResources }) => matchResources)].flatMap((match) => {
    const { matchLabels = {}, matchExpressions = [] } = match?.namespaceSelector ?? {};
    return [...Object.keys(matchLabels), ...matchExpressions.map(({ key }) => key)];
  });
}

/** A request has the name of its namespace, so that is never unknown. */
const NOT_ONLY_THE_NAME = /namespaceObject(?!\.metadata\.name\b)/;

/** Whether a policy can decide differently if the namespace has other labels. */
export function dependsOnLabels(policy: CompiledPolicy): boolean {
  const selectsByLabel = selectedLabels(policy).some((key) => key !== NAMESPACE_NAME);
  const beyondName = expressionsOf(policy).filter(({ source }) => NOT_ONLY_THE_NAME.test(source));
  return selectsByLabel || readsName(beyondName, 'namespaceObject');
}

/** Widens the namespace selectors of a policy and its bindings: only conditions on `labels` remain. */
export function selectingOnlyBy<Policy extends CompiledPolicy>(labels: readonly string[], policy: Policy): Policy {
  const widened = (match: MatchResources): MatchResources => {
    const { matchLabels = {}, matchExpressions = [] } = match.namespaceSelector ?? {};
    const namespaceSelector = {
      matchLabels: Object.fromEntries(Object.entries(matchLabels).filter(([key]) => labels.includes(key))),
      matchExpressions: matchExpressions.filter(({ key }) => labels.includes(key)),
    };
    return { ...match, namespaceSelector };
  };

  return {
    ...policy,
    ...(policy.matchConstraints && { matchConstraints: widened(policy.matchConstraints) }),
    bindings: policy.bindings.map((binding) =>
      binding.matchResources ? { ...binding, matchResources: widened(binding.matchResources) } : binding,
    ),
  };
}

/**
 * Returns the namespace that the request's object is in, or `''`. The request for a Namespace has its own name in
 * `namespace`, although the object is in none.
 */
export function namespaceOfRequest(request: AdmissionRequest): string {
  return request.kind.kind === 'Namespace' ? '' : (request.namespace ?? '');
}

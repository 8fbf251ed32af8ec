/** Finds which facts a policy set can need, so that an operator knows what to provide. */

import { type LabelSelector, NAMESPACE_NAME } from '#engine/kubernetes';
import { allPolicies } from '../compiled/all-policies.ts';
import { expressionsOf, readsName } from '../compiled/expressions.ts';
import type { PolicySet } from '../compiled/policy-set.ts';
import { isAlwaysBundled } from '../matching/params.ts';
import type { FactRequirements } from './facts.ts';

export function requirements({ compiled, params }: Pick<PolicySet, 'compiled' | 'params'>): FactRequirements {
  const policies = allPolicies(compiled).filter(({ bindings }) => bindings.length > 0);
  const paramKinds = new Map<string, FactRequirements['paramKinds'][number]>();
  const access: string[] = [];
  let namespaces = false;
  for (const policy of policies) {
    const expressions = expressionsOf(policy);
    if (readsName(expressions, 'authorizer')) access.push(policy.name);
    const selectors = [policy.matchConstraints, ...policy.bindings.map(({ matchResources }) => matchResources)];
    namespaces ||= selectors.some((match) => match?.namespaceSelector && needsLabels(match.namespaceSelector));
    namespaces ||= readsName(expressions, 'namespaceObject');
    const { paramKind } = policy;
    const bundled = (paramKind && params.get(`${paramKind.apiVersion}/${paramKind.kind}`)) ?? [];
    const isAsked = policy.bindings.some(
      ({ paramRef }) => paramKind && paramRef && !isAlwaysBundled(paramKind, paramRef, bundled),
    );
    if (paramKind?.resource && isAsked) {
      const { name: resource, namespaced } = paramKind.resource;
      const { apiVersion, kind } = paramKind;
      paramKinds.set(`${apiVersion}/${kind}`, { apiVersion, kind, resource, namespaced });
    }
  }
  const lookups = policies.flatMap((policy) => policy.lookups ?? []);
  return { namespaces, paramKinds: [...paramKinds.values()], access, ...(lookups.length > 0 && { lookups }) };
}

/** The name of a namespace is part of the request. */
function needsLabels({ matchLabels = {}, matchExpressions = [] }: LabelSelector): boolean {
  return [...Object.keys(matchLabels), ...matchExpressions.map(({ key }) => key)].some((key) => key !== NAMESPACE_NAME);
}

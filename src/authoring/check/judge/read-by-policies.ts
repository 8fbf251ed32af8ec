/**
 * Recognises objects that are among the files because a policy reads them. Such an object may be in another namespace
 * than that of `--namespace`. judge.ts reports any other object there as invalid, as `kubectl apply` would.
 */

import { CONTEXT_KINDS, typeOf } from '#authoring/simulate';
import { labelsOf, type ParamRef, parseSelector, selectorMatches } from '#engine/kubernetes';
import { allPolicies, type CompiledPolicies, expressionsOf, readsName } from '#engine/policy';
import { type JsonObject, stringAt } from '#engine/values';

/** Whether an object is the param of a binding, could be found by a look-up, or answers an access check. */
export function isReadByPolicies(compiled: CompiledPolicies, object: JsonObject): boolean {
  const namespace = stringAt(object, 'metadata', 'namespace');
  const name = stringAt(object, 'metadata', 'name');

  // A reference without a namespace or a name fits any.
  const canReferToObject = (reference: { readonly namespace?: string; readonly name?: string }): boolean =>
    (reference.namespace || namespace) === namespace && (reference.name || name) === name;
  const isParamOf = (ref: ParamRef): boolean => {
    if (!canReferToObject(ref)) return false;
    if (!ref.selector) return true;

    const selector = parseSelector(ref.selector);
    return !('error' in selector) && selectorMatches(selector, labelsOf(object));
  };
  const isRole = CONTEXT_KINDS.access.some((kind) => kind === typeOf(object));

  return allPolicies(compiled).some((policy) => {
    const { paramKind, bindings, lookups = [] } = policy;
    const hasItsKind = paramKind !== undefined && typeOf(object) === `${paramKind.apiVersion}/${paramKind.kind}`;

    const isParam = hasItsKind && bindings.some(({ paramRef }) => paramRef && isParamOf(paramRef));
    const isLookedUp = lookups.some((lookup) => lookup.kind === object['kind'] && canReferToObject(lookup));
    const answersAccessCheck = isRole && readsName(expressionsOf(policy), 'authorizer');
    return isParam || isLookedUp || answersAccessCheck;
  });
}

/**
 * Recognises objects that are among the files because a policy reads them. Such an object may be in another namespace
 * than that of `--namespace`.
 */
import { CONTEXT_KINDS, typeOf } from '#authoring/simulate';
import { labelsOf, type ParamRef, parseSelector, selectorMatches } from '#engine/kubernetes';
import { type CompiledPolicies, expressionsOf } from '#engine/policy';
import { type JsonObject, stringAt } from '#engine/values';

/** Whether an object is the param of a binding, could be found by a look-up, or answers an access check. */
export function isReadByPolicies({ validating, mutating }: CompiledPolicies, object: JsonObject): boolean {
  const [namespace, name] = [stringAt(object, 'metadata', 'namespace'), stringAt(object, 'metadata', 'name')];
  const isAbout = (place: { readonly namespace?: string; readonly name?: string }): boolean =>
    (place.namespace || namespace) === namespace && (place.name || name) === name;
  const isParamOf = (ref: ParamRef): boolean => {
    const selector = ref.selector && parseSelector(ref.selector);
    return isAbout(ref) && (!selector || (!('error' in selector) && selectorMatches(selector, labelsOf(object))));
  };
  const isRole = CONTEXT_KINDS.access.some((kind) => kind === typeOf(object));

  return [...validating, ...mutating].some((policy) => {
    const { paramKind, bindings, lookups = [] } = policy;
    const hasItsKind = paramKind !== undefined && typeOf(object) === `${paramKind.apiVersion}/${paramKind.kind}`;
    return (
      (hasItsKind && bindings.some(({ paramRef }) => paramRef && isParamOf(paramRef))) ||
      lookups.some((lookup) => lookup.kind === object['kind'] && isAbout(lookup)) ||
      (isRole && expressionsOf(policy).some(({ source }) => source.includes('authorizer')))
    );
  });
}

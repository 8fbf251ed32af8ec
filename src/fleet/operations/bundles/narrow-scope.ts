/** The scope of facts for a snapshot: with only the annotations and the looked-up objects that policies can read. */
import { factsReadBy } from '#compiler/compile';
import type { CompiledPolicies } from '#engine/policy';
import { groupBy, memoFor, stringAt, stringifyJson } from '#engine/values';
import { type FactsScope, isEmptyScope, joinScopes, partOfLookup, scopeOf } from '#runtime/facts';

type Policy = Parameters<typeof factsReadBy>[0];

const scopes = memoFor<FactsScope>();

/** `scopeOf`, with its `narrowing`. */
export function narrowScopeOf(view: CompiledPolicies): FactsScope {
  return scopes(view, '', () =>
    joinScopes([...view.validating, ...view.mutating].map((policy) => scopeOfPolicy(view, policy))),
  );
}

/** Each cluster with params of its own has its own view, in which most policies and their params are the same. */
function scopeOfPolicy(view: CompiledPolicies, policy: Policy): FactsScope {
  const params = paramsOf(view, policy);
  return scopes(policy, stringifyJson(params), () => findScope({ ...view, params }, policy));
}

function findScope(view: CompiledPolicies, policy: Policy): FactsScope {
  const scope = scopeOf({
    ...view,
    validating: view.validating.filter((other) => other === policy),
    mutating: view.mutating.filter((other) => other === policy),
  });
  if (isEmptyScope(scope)) return scope;

  const read = factsReadBy(policy, scope.params.length > 0 ? undefined : view.params);
  if (!read) return scope;

  const narrowing: Record<string, readonly string[]> = {
    ...(read.namespaceAnnotations && { namespaces: read.namespaceAnnotations }),
    ...(read.paramAnnotations && { params: read.paramAnnotations }),
  };
  for (const [part, calls] of groupBy(read.lookups, partOfLookup)) {
    const selectors = calls.map(({ selector }) => selector);
    if (selectors.every((selector) => selector !== undefined)) narrowing[part] = selectors;
  }
  return { ...scope, narrowing };
}

/** The params of the bundle that a binding of the policy may name. */
function paramsOf({ params }: CompiledPolicies, { paramKind, bindings }: Policy): CompiledPolicies['params'] {
  const isNamed = (name: string): boolean => bindings.some(({ paramRef }) => !paramRef?.name || paramRef.name === name);
  return params.filter((param) => param['kind'] === paramKind?.kind && isNamed(stringAt(param, 'metadata', 'name')));
}

/** Narrows the scope of a snapshot to the annotations, fields and looked-up objects that policies can read. */

import { factsReadBy } from '#compiler/compile';
import { allPolicies, type CompiledPolicies } from '#engine/policy';
import { groupBy, memoFor, stringAt, stringifyJson } from '#engine/values';
import { type FactsScope, isEmptyScope, joinScopes, partOfLookup, scopeOf, VOLATILE_FIELDS } from '#runtime/facts';

type FactReadingPolicy = Parameters<typeof factsReadBy>[0];
type FactsRead = NonNullable<ReturnType<typeof factsReadBy>>;
type Narrowing = NonNullable<FactsScope['narrowing']>;

const scopes = memoFor<FactsScope>();

/**
 * Returns the facts that a view's policies read. Unlike the result of `scopeOf`, it has a `narrowing`: the annotations,
 * fields and look-up selectors that a snapshot must keep.
 */
export function narrowScopeOf(view: CompiledPolicies): FactsScope {
  return scopes(view, '', () => joinScopes(policyScopesOf(view).map(({ scope }) => scope)));
}

/** Returns the narrowed scope of each policy of a view, with the policy's name. */
export function policyScopesOf(
  view: CompiledPolicies,
): readonly { readonly policy: string; readonly scope: FactsScope }[] {
  return allPolicies(view).map((policy) => ({
    policy: policy.name,
    scope: scopeOfPolicy(view, policy),
  }));
}

/**
 * Caches `findScope` by the policy and its params, not by the view. Each cluster with params of its own has its own
 * view, in which most policies and their params are the same.
 */
function scopeOfPolicy(view: CompiledPolicies, policy: FactReadingPolicy): FactsScope {
  const params = nameableParams(view, policy);
  return scopes(policy, stringifyJson(params), () => findScope({ ...view, params }, policy));
}

function findScope(view: CompiledPolicies, policy: FactReadingPolicy): FactsScope {
  const validating = view.validating.filter((other) => other === policy);
  const mutating = view.mutating.filter((other) => other === policy);
  const scope = scopeOf({ ...view, validating, mutating });
  if (isEmptyScope(scope)) return scope;

  // A param of the cluster can change at any time, so its values tell nothing about the keys that the policy reads.
  const hasClusterParams = scope.params.length > 0;
  const knownParams = hasClusterParams ? undefined : view.params;
  const read = factsReadBy(policy, knownParams);

  return read ? { ...scope, narrowing: narrowingOf(read) } : scope;
}

/**
 * Converts what a policy reads into a narrowing. A part that the result does not name is kept whole.
 * `runtime/facts/narrowing.ts` lists the parts.
 */
function narrowingOf(read: FactsRead): Narrowing {
  const narrowing: Record<string, readonly string[]> = {
    namespaceFields: volatileFieldsIn(read.namespacePaths),
    paramFields: volatileFieldsIn(read.paramPaths),
  };
  if (read.namespaceAnnotations) narrowing['namespaces'] = read.namespaceAnnotations;
  if (read.paramAnnotations) narrowing['params'] = read.paramAnnotations;

  for (const [resource, calls] of groupBy(read.lookups, partOfLookup)) {
    // One call without a selector needs all objects of the resource.
    const selectors = calls.map(({ selector }) => selector);
    if (selectors.every((selector) => selector !== undefined)) narrowing[resource] = selectors;
  }

  return narrowing;
}

/** Returns those of the `VOLATILE_FIELDS`, such as `metadata.generation`, that one of the paths reads. */
function volatileFieldsIn(paths: FactsRead['paramPaths']): readonly string[] {
  return VOLATILE_FIELDS.filter((field) => paths.some((path) => reaches(path, field.split('.'))));
}

/**
 * Whether a path leads to a field or through it. `metadata.*` reaches `metadata.generation`; `metadata.name` does not.
 */
function reaches([step, ...path]: readonly string[], [key, ...field]: readonly string[]): boolean {
  if (key === undefined || step === '**') return true;
  return (step === key || step === '*') && reaches(path, field);
}

/** The params of the bundle that a binding of the policy may name. */
function nameableParams(
  { params }: CompiledPolicies,
  { paramKind, bindings }: FactReadingPolicy,
): CompiledPolicies['params'] {
  // A binding without a name has a selector, which can match any param.
  const mayBeBound = (name: string): boolean =>
    bindings.some(({ paramRef }) => !paramRef?.name || paramRef.name === name);

  const ofKind = params.filter((param) => param['kind'] === paramKind?.kind);
  return ofKind.filter((param) => mayBeBound(stringAt(param, 'metadata', 'name')));
}

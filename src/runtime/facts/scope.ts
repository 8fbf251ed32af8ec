/**
 * Computes, joins and compares scopes. A scope is the set of facts that policies can ask of a cluster: its namespaces,
 * users' rights, certain params and certain look-ups (`scope-schema.ts`). Snapshots hold no more than that, and
 * postern's service accounts may read no more.
 *
 * One scope "holds" another if its facts can answer all that the other asks for.
 */

import { type ParamRef, parseSelector, parseSelectorText, selectorText } from '#engine/kubernetes';
import {
  allPolicies,
  type CompiledLookup,
  type CompiledParamKind,
  type CompiledPolicies,
  isAlwaysBundled,
  type ParamNeed,
  requirements,
} from '#engine/policy';
import { memoFor, order } from '#engine/values';
import { joinNarrowings, keepsAllOf } from './narrowing.ts';
import type { FactsScope, ParamScope } from './scope-schema.ts';

export type { FactsScope, ParamScope };

const scopes = memoFor<FactsScope>();

/** Returns what these policies can ask of a cluster. It is cached by the identity of `compiled`. */
export function scopeOf(compiled: CompiledPolicies): FactsScope {
  return scopes(compiled, '', () => findScope(compiled));
}

function findScope(compiled: CompiledPolicies): FactsScope {
  // The bundled `params` affect only `paramKinds`, which is not used here.
  const { namespaces, access, lookups = [] } = requirements({ compiled, params: new Map() });
  const params = allPolicies(compiled).flatMap(({ paramKind, bindings }) =>
    bindings.flatMap(({ paramRef }) => paramScopeOf(compiled, paramKind, paramRef) ?? []),
  );
  return joinScopes([{ namespaces, access: access.length > 0, params, lookups }]);
}

/** What one binding asks of a cluster; `undefined` if it has no params, or finds them among the policies. */
export function paramScopeOf(
  compiled: CompiledPolicies,
  paramKind: CompiledParamKind | undefined,
  paramRef: ParamRef | undefined,
): ParamScope | undefined {
  // Without `resource`, the compiler does not know the kind, so no cluster can be asked for it.
  if (!paramKind?.resource || !paramRef) return undefined;

  const { apiVersion, kind, resource } = paramKind;
  const bundled = compiled.params.filter((param) => param['apiVersion'] === apiVersion && param['kind'] === kind);
  if (isAlwaysBundled(paramKind, paramRef, bundled)) return undefined;

  const { namespaced } = resource;
  const place = namespaced && paramRef.namespace ? { namespace: paramRef.namespace } : {};
  return { apiVersion, kind, resource: resource.name, namespaced, ...place, ...nameOrSelector(paramRef) };
}

/** Builds the need that asks for all params of one entry of a scope. */
export function paramNeedOf(scope: ParamScope): ParamNeed {
  const { namespaced: _, selector = '', ...param } = scope;
  const parsed = parseSelectorText(selector);
  const which = 'error' in parsed ? {} : { selector: { matchExpressions: parsed.requirements } };
  return { key: JSON.stringify(scope), ...param, ...which };
}

/** Joins scopes into one that holds them all. It has no duplicates, and is sorted, so their order does not matter. */
export function joinScopes(scopes: readonly FactsScope[]): FactsScope {
  // Entries are compared and sorted by their JSON. A snapshot has its look-ups' lists in the order of its scope.
  const params = new Map(scopes.flatMap((scope) => scope.params).map((param) => [JSON.stringify(param), param]));
  const jsonWithSortedKeys = (lookup: CompiledLookup): string => JSON.stringify(lookup, Object.keys(lookup).sort());
  const lookups = new Set(scopes.flatMap((scope) => scope.lookups ?? []).map(jsonWithSortedKeys));

  const narrowing = joinNarrowings(scopes);
  return {
    namespaces: scopes.some(({ namespaces }) => namespaces),
    access: scopes.some(({ access }) => access),
    params: [...params].sort(([a], [b]) => order(a, b)).map(([, param]) => param),
    ...(lookups.size > 0 && { lookups: [...lookups].sort().map((text): CompiledLookup => JSON.parse(text)) }),
    ...(narrowing && { narrowing }),
  };
}

/** Whether `outer` holds all of `inner`. */
export function holdsScope(outer: FactsScope, inner: FactsScope): boolean {
  return (
    (outer.namespaces || !inner.namespaces) &&
    (outer.access || !inner.access) &&
    keepsAllOf(outer, inner) &&
    inner.params.every((param) => outer.params.some((other) => holdsParam(other, param))) &&
    (inner.lookups ?? []).every((lookup) => outer.lookups?.some((other) => holdsLookup(other, lookup)))
  );
}

/** Whether `outer` can answer `inner`: the same resource and verb, no fewer objects, and all its fields. */
export function holdsLookup(outer: CompiledLookup, inner: CompiledLookup): boolean {
  const fields = new Set(outer.fields.map((path) => JSON.stringify(path)));
  const isSameRead =
    outer.apiVersion === inner.apiVersion && outer.resource === inner.resource && outer.verb === inner.verb;
  const coversNamespace = outer.namespace === undefined || outer.namespace === inner.namespace;
  const coversName = outer.name === undefined || outer.name === inner.name;
  return isSameRead && coversNamespace && coversName && inner.fields.every((path) => fields.has(JSON.stringify(path)));
}

/** Formats a look-up for people: `list ingresses (networking.k8s.io/v1) in all namespaces`. */
export function lookupText({ verb, apiVersion, resource, namespaced, namespace, name }: CompiledLookup): string {
  const place = namespace === undefined ? ' in all namespaces' : ` in the namespace ${namespace}`;
  return `${verb} ${resource}${name === undefined ? '' : `/${name}`} (${apiVersion})${namespaced ? place : ''}`;
}

/** Whether the namespaces must be listed: a policy reads them, or takes params from each request's namespace. */
export function listsNamespaces({ namespaces, params }: FactsScope): boolean {
  return namespaces || params.some(({ namespaced, namespace }) => namespaced && namespace === undefined);
}

export function isEmptyScope({ namespaces, access, params, lookups }: FactsScope): boolean {
  return !namespaces && !access && params.length === 0 && !lookups;
}

/** Returns the scope's entries for params that cover a need. It is empty if those params were not looked for. */
export function scopesFor({ params }: FactsScope, { selector, ...need }: ParamNeed): readonly ParamScope[] {
  const asked = { ...need, ...nameOrSelector({ ...need, ...(selector ? { selector } : {}) }) };
  return params.filter((param) => holdsParam(param, asked));
}

export function isSecret({ apiVersion, kind }: { readonly apiVersion?: unknown; readonly kind?: unknown }): boolean {
  return apiVersion === 'v1' && kind === 'Secret';
}

/**
 * Whether `outer` covers these params. Its namespace may be wider, but the name or selector must be the same. Not all
 * comparisons come here: `joinScopes` and fleet/operations/health/missing-params.ts compare entries by their JSON.
 */
function holdsParam(outer: ParamScope, inner: Omit<ParamScope, 'namespaced'>): boolean {
  return (
    outer.apiVersion === inner.apiVersion &&
    outer.kind === inner.kind &&
    (outer.namespace === undefined || outer.namespace === inner.namespace) &&
    outer.name === inner.name &&
    outer.selector === inner.selector
  );
}

/** Returns the name, or else the selector as text. That is sorted by key, because `holdsParam` compares the texts. */
function nameOrSelector({
  name,
  selector,
}: Pick<ParamNeed, 'name' | 'selector'>): Pick<ParamScope, 'name' | 'selector'> {
  if (name) return { name };
  const parsed = parseSelector(selector ?? {});
  // INVARIANT: the compiler refuses a selector that does not parse.
  const requirements = 'error' in parsed ? [] : [...parsed.requirements].sort((a, b) => order(a.key, b.key));
  return { selector: selectorText({ requirements }) };
}

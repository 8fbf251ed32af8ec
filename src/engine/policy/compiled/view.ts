/** One bundle serves a whole fleet. A view is the part of it that applies to one cluster at one time. */

import { type Labels, parseSelectorText, selectorMatches } from '#engine/kubernetes';
import { type JsonObject, memo, memoFor, objectAt, stringAt } from '#engine/values';
import { allPolicies } from './all-policies.ts';
import type { CompiledBinding, CompiledException, CompiledPolicies } from './format.ts';

/** The annotation that selects the clusters of a binding, a param or an exception by their labels. */
export const CLUSTERS_ANNOTATION = 'postern/clusters';

export interface Viewpoint {
  /** The name of the cluster. Without it, no exception holds that names clusters. */
  readonly cluster?: string | undefined;
  readonly labels?: Labels | undefined;
  /** Milliseconds since the epoch. Without it, no exception holds. */
  readonly now?: number | undefined;
}

const views = memoFor<CompiledPolicies>();

/**
 * The view of a cluster. It has no selectors of clusters left, so every view of it is the same. Clusters with equal views get the same
 * object, so that callers can cache what follows from it.
 */
export function viewOf(compiled: CompiledPolicies, viewpoint: Viewpoint): CompiledPolicies {
  if (!hasGroups(compiled) && !compiled.exceptions) return compiled;
  return views(compiled, viewKey(compiled, viewpoint), () => narrowedTo(compiled, viewpoint));
}

function narrowedTo(compiled: CompiledPolicies, viewpoint: Viewpoint): CompiledPolicies {
  const { labels } = viewpoint;
  const { exceptions, ...rest } = compiled;
  return {
    ...rest,
    validating: withSelectedBindings(compiled.validating, labels),
    mutating: withSelectedBindings(compiled.mutating, labels),
    params: compiled.params.filter((param) => selects(clusterSelectorOf(param), labels)).map(withoutSelector),
    ...(exceptions ? { activeExceptions: activeExceptions(compiled, viewpoint) } : {}),
  };
}

interface WithBindings {
  readonly bindings: readonly CompiledBinding[];
}

const selections = memoFor<readonly WithBindings[]>();

/**
 * Views that differ only in params and exceptions get the same list, and a policy for all clusters stays the same
 * object. So what follows from a policy alone can be cached for a whole fleet.
 */
function withSelectedBindings<Policy extends WithBindings>(
  policies: readonly Policy[],
  labels: Labels | undefined,
): readonly Policy[] {
  const grouped = new Set(policies.filter(({ bindings }) => bindings.some((binding) => 'clusterSelector' in binding)));
  if (grouped.size === 0) return policies;

  const isSelected = ({ clusterSelector }: CompiledBinding): boolean => selects(clusterSelector, labels);
  const narrowed = (policy: Policy): Policy => ({
    ...policy,
    bindings: policy.bindings.filter(isSelected).map(({ clusterSelector: _, ...binding }) => binding),
  });

  const key = [...grouped].flatMap(({ bindings }) => bindings.map(isSelected)).join();
  const make = (): readonly Policy[] => policies.map((policy) => (grouped.has(policy) ? narrowed(policy) : policy));
  return selections(policies, key, make) as readonly Policy[];
}

/** The bundle without its groups, for a reader who names no cluster: every binding applies, and the first param of each name. */
export function withoutGroups(compiled: CompiledPolicies): CompiledPolicies {
  if (!hasGroups(compiled)) return compiled;
  const widened = <Policy extends { readonly bindings: readonly CompiledBinding[] }>(policy: Policy): Policy => ({
    ...policy,
    bindings: policy.bindings.map(({ clusterSelector: _, ...binding }) => binding),
  });
  const keys = compiled.params.map(paramText);
  const params = compiled.params
    .filter((param, index) => keys.indexOf(paramText(param)) === index)
    .map(withoutSelector);
  return {
    ...compiled,
    validating: compiled.validating.map(widened),
    mutating: compiled.mutating.map(widened),
    params,
  };
}

const exceptionsByCluster = memoFor<readonly CompiledException[]>();

/** The exceptions that hold for a cluster at a time. */
export function activeExceptions(
  { exceptions = [] }: CompiledPolicies,
  { cluster = '', labels, now = Number.POSITIVE_INFINITY }: Viewpoint,
): readonly CompiledException[] {
  if (exceptions.length === 0) return [];

  const own = exceptionsByCluster(exceptions, cluster, () =>
    exceptions.filter(({ clusters }) => !clusters || clusters.includes(cluster)),
  );
  return own.filter(({ clusterSelector, expires }) => now < Date.parse(expires) && selects(clusterSelector, labels));
}

/** Returns when a view's first exception ends, in milliseconds since the epoch. Infinite if it has none. */
export function viewExpiresAt({ activeExceptions = [] }: CompiledPolicies): number {
  return Math.min(...activeExceptions.map(({ expires }) => Date.parse(expires)));
}

/** Equal for viewpoints that have the same view. */
export function viewKey(compiled: CompiledPolicies, viewpoint: Viewpoint): string {
  const selected = clusterSelectors(compiled).map((one) => Number(selects(one, viewpoint.labels)));
  return `${selected.join('')} ${activeExceptions(compiled, viewpoint).map(({ name }) => name)}`;
}

/** Whether some binding or param is only for some clusters. */
export function hasGroups(compiled: CompiledPolicies): boolean {
  return clusterSelectors(compiled).length > 0;
}

const selectors = memoFor<readonly string[]>();

/** Each once. */
function clusterSelectors(compiled: CompiledPolicies): readonly string[] {
  return selectors(compiled, '', () => {
    const { validating, mutating, params } = compiled;
    const ofBindings = allPolicies({ validating, mutating }).flatMap(({ bindings }) =>
      bindings.map((one) => one.clusterSelector),
    );
    return [...new Set([...ofBindings, ...params.map(clusterSelectorOf)])].filter((text) => text !== undefined);
  });
}

/** A message for each two params of one name that both apply to a cluster with these labels. */
export function paramConflicts({ params }: CompiledPolicies, labels: Labels | undefined): readonly string[] {
  const seen = new Map<string, string | undefined>();
  return params.flatMap((param) => {
    const selector = clusterSelectorOf(param);
    if (!selects(selector, labels)) return [];
    const key = paramText(param);
    if (seen.has(key)) return [`${key} for \`${seen.get(key)}\` and that for \`${selector}\` both apply`];
    seen.set(key, selector);
    return [];
  });
}

/** The params that the bundle has for other clusters only. */
export function paramsOfOthers({ params }: CompiledPolicies, labels: Labels | undefined): readonly JsonObject[] {
  const own = new Set(params.filter((param) => selects(clusterSelectorOf(param), labels)).map(paramText));
  return params.filter((param) => !own.has(paramText(param)));
}

/** The value of `CLUSTERS_ANNOTATION`. */
export function clusterSelectorOf(object: JsonObject): string | undefined {
  const value = objectAt(object, 'metadata', 'annotations')?.[CLUSTERS_ANNOTATION];
  return value === undefined ? undefined : String(value ?? '');
}

function paramText(param: JsonObject): string {
  const place = ['namespace', 'name'].map((field) => stringAt(param, 'metadata', field)).filter(Boolean);
  return `${stringAt(param, 'apiVersion')} ${stringAt(param, 'kind')} \`${place.join('/')}\``;
}

/** A fleet can have one for each cluster, and each view tests them all. */
const parsedSelectors = memo<ReturnType<typeof parseSelectorText>>(2_000);

function selects(text: string | undefined, labels: Labels = {}): boolean {
  if (text === undefined) return true;
  const selector = parsedSelectors(text, () => parseSelectorText(text));
  // INVARIANT: the compiler refuses a selector that does not parse.
  return !('error' in selector) && selectorMatches(selector, labels);
}

function withoutSelector(param: JsonObject): JsonObject {
  const { [CLUSTERS_ANNOTATION]: selector, ...annotations } = objectAt(param, 'metadata', 'annotations') ?? {};
  return selector === undefined ? param : { ...param, metadata: { ...objectAt(param, 'metadata'), annotations } };
}

/** Asks a cluster which of its requests a binding would get. A binding that gets none cannot refuse any. */
import type { ClusterReader } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import {
  hasGoTypes,
  type LabelSelector,
  labelsOf,
  type MatchResources,
  type NamedRule,
  parseSelector,
  selectorMatches,
  splitResource,
} from '#engine/kubernetes';
import { stringAt } from '#engine/values';
import { isExcluded } from '#engine/webhook';
import { canonicalJson } from '#runtime/bundle';
import { isServed } from '#snapshots';

/** The rules of a policy, and the namespace selectors of it and of one binding. */
export interface Reach {
  readonly rules: readonly NamedRule[];
  readonly selectors: readonly LabelSelector[];
}

/** False if the rules name only custom resources that the cluster lacks, as for an operator that it does not run. */
export async function servesRequests(cluster: ClusterReader, rules: readonly NamedRule[]): Promise<boolean> {
  const named = rules.flatMap(({ apiGroups = [], resources = [] }) =>
    apiGroups.flatMap((group) => resources.map((entry) => ({ group, resource: splitResource(entry).resource }))),
  );

  for (const { group, resource } of named) {
    if (group === '*' || resource === '*' || hasGoTypes(group)) return true;
    // `isServed` asks for any version.
    if (await isServed(cluster, { apiVersion: `${group}/v1`, resource })) return true;
  }
  return false;
}

/**
 * Whether a binding selects none of the cluster's namespaces yet, as during an opt-in, or only `excluded` ones. False if
 * that is not known.
 */
export async function selectsNothing(
  cluster: ClusterReader,
  { selectors }: Reach,
  excluded: readonly string[],
): Promise<boolean> {
  const hasRequirement = ({ matchLabels = {}, matchExpressions = [] }: LabelSelector): boolean =>
    Object.keys(matchLabels).length + matchExpressions.length > 0;
  if (!selectors.some(hasRequirement)) return false;

  return (await selectedNamespaces(cluster, selectors))?.every((name) => isExcluded(excluded, name)) ?? false;
}

/**
 * Returns those object selectors that demand a label, as JSON; `undefined` if none does. No sync lists objects, so it
 * cannot tell whether any has that label.
 */
export function optInOf(matches: readonly (MatchResources | undefined)[]): string | undefined {
  const demandsLabel = (selector: LabelSelector): boolean => {
    const parsed = parseSelector(selector);
    return !('error' in parsed) && !selectorMatches(parsed, {});
  };

  const selectors = matches.flatMap((match) => match?.objectSelector ?? []).filter(demandsLabel);
  return selectors.length === 0 ? undefined : canonicalJson(selectors);
}

/** Whether `after` selects a namespace of the cluster that `before` does not. */
export async function selectsMore(cluster: ClusterReader, before: Reach, after: Reach): Promise<boolean> {
  const formerNamespaces = new Set(await selectedNamespaces(cluster, before.selectors));
  const namespaces = (await selectedNamespaces(cluster, after.selectors)) ?? [];
  return namespaces.some((name) => !formerNamespaces.has(name));
}

/** Lists the names of the namespaces that all selectors match; `undefined` if the cluster does not list them. */
async function selectedNamespaces(
  cluster: ClusterReader,
  selectors: readonly LabelSelector[],
): Promise<readonly string[] | undefined> {
  const namespaces = await cluster.list({ resource: 'namespaces' }).catch((error: unknown) => {
    if (!(error instanceof InputError)) throw error;
  });

  const parsed = selectors.map(parseSelector);
  return namespaces
    ?.filter((namespace) =>
      parsed.every((selector) => 'error' in selector || selectorMatches(selector, labelsOf(namespace))),
    )
    .map((namespace) => stringAt(namespace, 'metadata', 'name'));
}

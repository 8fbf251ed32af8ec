/** Asks a cluster which of its requests a binding would get. A binding that gets none cannot refuse any. */
import { type ClusterReader, hasCode } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { type LabelSelector, labelsOf, type MatchResources, parseSelector, selectorMatches } from '#engine/kubernetes';
import { stringAt } from '#engine/values';
import { isExcluded } from '#engine/webhook';
import { canonicalJson } from '#runtime/bundle';
import { isServed } from '#snapshots';
import { isBuiltIn, type RequestPattern } from '../publish/matched-requests.ts';

/** The requests that a policy and one binding match, and the namespace selectors of both. */
export interface Reach {
  readonly requests: readonly RequestPattern[];
  readonly selectors: readonly LabelSelector[];
}

/**
 * Whether a cluster serves the resource of one of `requests`. It does not for an operator that it does not run. A
 * `cluster` that is absent, or does not answer, counts as serving each resource.
 */
export async function servesRequests(
  cluster: ClusterReader | undefined,
  requests: readonly RequestPattern[],
): Promise<boolean> {
  const byResource = new Map(requests.map((request) => [`${request.group}/${request.resource}`, request]));

  for (const request of byResource.values()) if (!cluster || (await servesResource(cluster, request))) return true;
  return false;
}

async function servesResource(cluster: ClusterReader, request: RequestPattern): Promise<boolean> {
  const { group, resource } = request;
  if (resource === '*') return isBuiltIn(request) || servesGroup(cluster, group);
  // `isServed` asks for any version.
  if (group !== '*') return isServed(cluster, { apiVersion: `${group}/v1`, resource });
  if (isBuiltIn(request)) return true;

  // Without a group, the client finds the resource in any. The name keeps the answer short.
  return cluster.list({ resource, name: 'postern-probe' }).then(
    () => true,
    (error: unknown) => !hasCode(error, 'not-served'),
  );
}

/** k8s: each served group has an APIService, also that of a custom resource. So an empty list is no answer. */
async function servesGroup(cluster: ClusterReader, group: string): Promise<boolean> {
  const services = await cluster.list({ resource: 'apiservices.apiregistration.k8s.io' }).catch(() => []);
  return services.length === 0 || services.some((service) => stringAt(service, 'spec', 'group') === group);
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

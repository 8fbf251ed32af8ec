/** Lists the stored objects of a cluster, for `check`, `diff`, `upgrade-check`, the impact and the sender's audit. */

import { CONTEXT_KINDS, couldMatch, WORKLOAD_RESOURCES } from '#authoring/simulate';
import { type ClusterLister, type DiscoveredResource, FIRST_PAGE, limitAfter } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { apiVersionOf, BUILTIN_RESOURCES, groupResourceText, type NamedRule } from '#engine/kubernetes';
import { editAt, type JsonObject, valueAt } from '#engine/values';
import type { ObjectToJudge } from '../results.ts';
import { representatives } from './representatives.ts';

export interface ClusterScope {
  /** The one namespace to read. Without it, all namespaces and the cluster-scoped objects are read. */
  readonly namespace?: string | undefined;
  /** Also reads workloads that no policy matches: one that has no Pod now can have some later. */
  readonly withWorkloads?: boolean;
  /** Judges the Pods of one template once, and leaves out what controllers keep as history. */
  readonly byTemplate?: boolean;
  /** Leaves the debug containers in Pods. By default they are removed, because no new Pod can have one. */
  readonly withDebugContainers?: boolean;
}

/** A resource or an API that could not be listed, or not to its end. */
interface Unlisted {
  readonly name: string;
  readonly error: InputError;
  /** Whether one of these rules could match one of the objects, or what they create. */
  isNeededBy(rules: readonly NamedRule[]): boolean;
}

/** One for each object that was read. `toJudge` is absent where `byTemplate` leaves the object out. */
export type ListedObject = { readonly toJudge: ObjectToJudge | undefined } | Unlisted;

/** The group and resource of each kind of object that workloads create. */
const DEPENDENTS = [
  ['', 'pods'],
  ['', 'persistentvolumeclaims'],
  ['apps', 'replicasets'],
  ['batch', 'jobs'],
] as const;

const PLUGIN_KINDS: readonly string[] = CONTEXT_KINDS.plugins;

/** The resources that the API server's admission plugins read to fill in defaults, such as StorageClasses. */
export const PLUGIN_RESOURCES: readonly DiscoveredResource[] = BUILTIN_RESOURCES.filter((row) =>
  PLUGIN_KINDS.includes(`${apiVersionOf(row)}/${row.kind}`),
);

/**
 * Maps a resource of `PLUGIN_RESOURCES` to the objects that get defaults from it. Those not listed here are for Pods.
 */
const DEFAULTED: Readonly<Record<string, readonly [string, string]>> = {
  ingressclasses: ['networking.k8s.io', 'ingresses'],
  storageclasses: ['', 'persistentvolumeclaims'],
};

/** Whether some rule is about objects that get defaults from one of `PLUGIN_RESOURCES`. */
export function needsDefaultsOf(resource: string, rules: readonly NamedRule[]): boolean {
  return couldMatch(rules, ...(DEFAULTED[resource] ?? ['', 'pods']));
}

/** Whether some rule is about what workloads create. */
export function matchesDependents(rules: readonly NamedRule[]): boolean {
  return DEPENDENTS.some(([group, resource]) => couldMatch(rules, group, resource));
}

/**
 * Lists the objects that some rule could match, one page at a time. A resource or an API that cannot be listed yields
 * an `Unlisted`, and the others go on. Throws `InputError` if the cluster does not say which resources it has.
 */
export async function* objectsInCluster(
  client: ClusterLister,
  rules: readonly NamedRule[],
  { namespace, withWorkloads, byTemplate, withDebugContainers }: ClusterScope,
): AsyncGenerator<ListedObject> {
  const { served, unavailable } = await client.resources();
  for (const name of unavailable) {
    const isNeededBy = (candidateRules: readonly NamedRule[]): boolean =>
      candidateRules.some(({ apiGroups = [] }) =>
        apiGroups.some((group) => group === '*' || name.startsWith(`${group}/`)),
      );
    yield { name, error: new InputError('this API of the cluster does not answer'), isNeededBy };
  }

  const representative = byTemplate ? representatives() : (object: JsonObject) => object;
  for (const resource of served) {
    if (namespace && !resource.namespaced) continue;
    const isWorkload = withWorkloads === true && WORKLOAD_RESOURCES.includes(groupResourceText(resource));
    const isNeededBy = (candidateRules: readonly NamedRule[]): boolean =>
      couldMatch(candidateRules, resource.group, resource.resource) ||
      (isWorkload && matchesDependents(candidateRules));
    if (!isNeededBy(rules)) continue;

    for await (const found of objectsInVersion(client, resource, rules, namespace)) {
      if (found instanceof InputError) {
        yield { name: groupResourceText(resource), error: found, isNeededBy };
        continue;
      }

      const object = representative(withDebugContainers ? found : withoutDebugContainers(found));
      yield { toJudge: object && { object, resource: resource.resource } };
    }
  }
}

/** Removes the ephemeral containers that `kubectl debug` adds to a running Pod, because no new Pod can have one. */
function withoutDebugContainers(object: JsonObject): JsonObject {
  if (object['kind'] !== 'Pod' || valueAt(object, 'spec', 'ephemeralContainers') === undefined) return object;
  return editAt(object, ['spec'], ({ ephemeralContainers: _, ...spec }) => spec);
}

/**
 * Lists a resource in an API version that all of its rules accept, because the API server can convert objects and
 * postern cannot. If the cluster serves no such version, it uses the preferred one, and a policy that needs another is
 * undecided.
 */
async function* objectsInVersion(
  client: ClusterLister,
  served: DiscoveredResource,
  rules: readonly NamedRule[],
  namespace: string | undefined,
): AsyncGenerator<JsonObject | InputError> {
  const versionsByRule = rules
    .filter((rule) => couldMatch([rule], served.group, served.resource))
    .map(({ apiVersions = [] }) => apiVersions);
  const suitsAll = (version: string): boolean =>
    versionsByRule.every((versions) => versions.includes(version) || versions.includes('*'));
  const keepsPreferred = served.version === undefined || suitsAll(served.version);
  const otherVersions = keepsPreferred ? [] : new Set(versionsByRule.flat().filter(suitsAll));

  // If the first page of a version fails, the cluster probably does not serve it, so try the next.
  for (const version of otherVersions) {
    const objects = listInPages(client, { ...served, version }, namespace);
    const first = await objects.next();
    if (first.done) return;
    if (first.value instanceof InputError) continue;
    yield first.value;
    return yield* objects;
  }
  yield* listInPages(client, served, namespace);
}

/** The objects of `PLUGIN_RESOURCES`. `onFailure` gets each resource that cannot be listed. */
export async function readAdmissionPluginObjects(
  client: ClusterLister,
  namespace: string | undefined,
  onFailure: (resource: DiscoveredResource, error: InputError) => void,
): Promise<readonly JsonObject[]> {
  const lists = PLUGIN_RESOURCES.map(async (served) => {
    const objects: JsonObject[] = [];
    for await (const found of listInPages(client, served, namespace)) {
      if (found instanceof InputError) onFailure(served, found);
      else objects.push(found);
    }
    return objects;
  });
  return (await Promise.all(lists)).flat();
}

/** Lists a resource page by page. If a page cannot be read, it yields that error and ends. */
export async function* listInPages(
  client: ClusterLister,
  served: DiscoveredResource,
  namespace?: string,
): AsyncGenerator<JsonObject | InputError> {
  let limit = FIRST_PAGE;
  let token: string | undefined;
  do {
    const page = await client.page({ served, namespace, limit, token }).catch((error: unknown) => {
      if (error instanceof InputError) return error;
      throw error;
    });
    if (page instanceof InputError) return yield page;
    yield* page.objects;
    limit = limitAfter(page);
    token = page.token;
  } while (token !== undefined);
}

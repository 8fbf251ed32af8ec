/** Asks a Pod's API server which resources it serves, and where. */
import { apiVersionOf, BUILTIN_RESOURCES } from '#engine/kubernetes';
import { isList, type JsonObject, objectsAt, stringAt, valueAt } from '#engine/values';
import { collectionPath, versionPath } from '#runtime/facts';
import type { DiscoveredResource, Discovery, Query } from './client.ts';
import { ClusterError } from './cluster-error.ts';
import { selectorParameters } from './listing.ts';
import { objectIn, type PodApi, readApiBody, readerOf, StatusError } from './pod-api.ts';
import { pathDespiteDiscovery, whileStarted, withConfirmedRefusal } from './starting-server.ts';

interface Group {
  /** Empty for the core group. */
  readonly group: string;
  /** The preferred one first. */
  readonly versions: readonly string[];
}

const CORE: Group = { group: '', versions: ['v1'] };

/** The resources that can be listed, each in the most preferred version that has it. Throws `ClusterError`. */
export function discoverInPod(api: PodApi): Promise<Discovery> {
  return whileStarted(readerOf(api), () => discoverAll(api));
}

async function discoverAll(api: PodApi): Promise<Discovery> {
  const served = new Map<string, DiscoveredResource>();
  const unavailable: string[] = [];
  for (const { group, versions } of [CORE, ...(await groupsOf(api))]) {
    for (const version of versions) {
      const resources = await resourcesOf(api, group, version).catch((error: unknown) => {
        if (group === '' || !(error instanceof StatusError)) throw error;
        unavailable.push(apiVersionOf({ group, version }));
        return [];
      });
      for (const one of resources)
        served.set(`${one.resource}.${group}`, served.get(`${one.resource}.${group}`) ?? one);
    }
  }
  return { served: [...served.values()], unavailable };
}

/**
 * The path of a query for one resource, with its selectors after a `?`. Throws `ClusterError`. Its code is `not-served` only when discovery
 * has answered and lacks the resource: a 404 alone can also come from a proxy that has lost its backend.
 */
export function pathOf(api: PodApi, query: Query): Promise<string> {
  const read = readerOf(api);
  return withConfirmedRefusal(read, () =>
    discoveredPath(api, query).catch((error: unknown) => pathDespiteDiscovery(read, query, error)),
  );
}

async function discoveredPath(api: PodApi, query: Query): Promise<string> {
  const { namespace } = query;
  const { resource, group, version = '', namespaced } = await find(api, query.resource);
  const apiVersion = apiVersionOf({ group, version });
  return `${collectionPath({ apiVersion, resource, ...(namespaced && namespace !== undefined && { namespace }) })}?${selectorParameters(query)}`;
}

/** `text` is as kubectl takes it: `pods`, `widgets.example.com` or `widgets.v1.example.com`. */
async function find(api: PodApi, text: string): Promise<DiscoveredResource> {
  const [resource = '', ...rest] = text.split('.');
  for (const { group, versions } of await candidatesFor(api, resource, rest)) {
    for (const version of versions) {
      const found = (await resourcesOf(api, group, version)).find((one) => one.resource === resource);
      if (found) return found;
    }
  }
  throw new ClusterError('not-served', `the cluster does not serve ${text}`);
}

async function candidatesFor(api: PodApi, resource: string, rest: readonly string[]): Promise<readonly Group[]> {
  if (rest.length === 0) {
    const builtin = BUILTIN_RESOURCES.filter((one) => one.resource === resource).map(({ group }) => group);
    if (builtin.length === 0 || builtin.includes('')) return [CORE];
    return (await groupsOf(api)).filter(({ group }) => builtin.includes(group));
  }
  const [version = '', ...after] = rest;
  return (await groupsOf(api)).flatMap(({ group, versions }) => {
    if (group === after.join('.') && versions.includes(version)) return [{ group, versions: [version] }];
    return group === rest.join('.') ? [{ group, versions }] : [];
  });
}

async function groupsOf(api: PodApi): Promise<readonly Group[]> {
  return objectsAt(await readDocument(api, '/apis', 'APIGroupList'), 'groups').map((one) => {
    const versions = objectsAt(one, 'versions').map((version) => stringAt(version, 'version'));
    const preferred = stringAt(one, 'preferredVersion', 'version');
    return { group: stringAt(one, 'name'), versions: [...new Set([preferred, ...versions])].filter(Boolean) };
  });
}

async function resourcesOf(api: PodApi, group: string, version: string): Promise<readonly DiscoveredResource[]> {
  const list = await readDocument(api, versionPath(apiVersionOf({ group, version })), 'APIResourceList');
  return objectsAt(list, 'resources').flatMap((one) => {
    const [resource, verbs] = [stringAt(one, 'name'), valueAt(one, 'verbs')];
    const isListed = !resource.includes('/') && isList(verbs) && verbs.includes('list');
    return isListed ? [{ resource, group, version, namespaced: valueAt(one, 'namespaced') === true }] : [];
  });
}

async function readDocument(api: PodApi, path: string, kind: string): Promise<JsonObject> {
  const document = objectIn(await readApiBody(api, path));
  if (document && stringAt(document, 'kind') === kind) return document;
  throw new ClusterError('other', `the answer to ${path} is no ${kind}`);
}

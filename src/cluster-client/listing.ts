/** Lists all objects of a resource in pages, so that memory does not grow with the cluster. */

import { apiVersionOf, groupResourceText } from '#engine/kubernetes';
import {
  isList,
  JsonError,
  type JsonObject,
  objectAt,
  objectsAt,
  parseDeepJson,
  parseJson,
  stringAt,
  stringifyJson,
  valueAt,
} from '#engine/values';
import { collectionPath, matchesAnySelector, projection } from '#runtime/facts';
import type { DiscoveredResource, Discovery, Page, PageRequest, Query } from './client.ts';
import { ClusterError, ResponseTooLong, unavailableApisIn } from './cluster-error.ts';
import type { ClientIo } from './io.ts';
import { getObjects, kubectl } from './kubectl.ts';

/** A row of `kubectl api-resources`: name, short names if any, API version, whether it is namespaced, kind. */
const ROW = /^(\S+) +(?:\S+ +)?(\S+) +(true|false) +\S+$/;

/** The resources that can be listed. Throws `ClusterError`. */
export async function discover(io: ClientIo, context: string): Promise<Discovery> {
  let unavailable: readonly string[] = [];
  const isEnough = (stderr: string): boolean => {
    unavailable = unavailableApisIn(stderr);
    return unavailable.length > 0;
  };
  const table = await kubectl(io, context, ['api-resources', '--verbs=list', '--no-headers'], '', isEnough);
  const rows = table.split('\n').map((row) => row.trim());
  const served = rows.filter((row) => row !== '').map(servedIn);
  return {
    served,
    unavailable: unavailable.length > 0 ? unavailable : await silentApis(rawReader(io, context), served),
  };
}

/** These built-in groups have only reviews, which cannot be listed. */
const UNLISTED_GROUPS = ['authentication.k8s.io', 'authorization.k8s.io'];

/** kubectl 1.33 and later leave out an aggregated API that is down, without an error. `/apis` still has its group. Throws `ClusterError`. */
async function silentApis(read: ReadText, served: readonly DiscoveredResource[]): Promise<readonly string[]> {
  const known = new Set([...UNLISTED_GROUPS, ...served.map(({ group }) => group)]);
  const missing = objectsAt(documentIn(await read('/apis')), 'groups')
    .filter((group) => !known.has(stringAt(group, 'name')))
    .map((group) => stringAt(group, 'preferredVersion', 'groupVersion'));
  const silent: string[] = [];
  for (const apiVersion of missing) {
    await read(`/apis/${apiVersion}`).catch((error: unknown) => {
      if (!(error instanceof ClusterError)) throw error;
      silent.push(apiVersion);
    });
  }
  return silent;
}

function documentIn(text: string): JsonObject | undefined {
  try {
    return objectAt(parseJson(text));
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
    throw new ClusterError('other', 'the answer to /apis is not JSON');
  }
}

/** A row that is only a name, such as `deployments.apps`, gives a resource without a version. */
function servedIn(row: string): DiscoveredResource {
  const [, resource, apiVersion, namespaced] = ROW.exec(row) ?? [];
  if (resource && apiVersion) {
    const [version = '', group = ''] = apiVersion.split('/').reverse();
    return { resource, group, version, namespaced: namespaced === 'true' };
  }
  if (/\s/.test(row)) throw new ClusterError('other', `\`kubectl api-resources\` printed an unknown row: ${row}`);
  const [name = '', ...group] = row.split('.');
  return { resource: name, group: group.join('.'), namespaced: true };
}

/**
 * One request to the API server ("Retrieving large results sets in chunks" in the Kubernetes API concepts). `kubectl get` pages too,
 * but keeps all pages in memory. A resource without a version has no known path, so it comes whole. Throws `ClusterError`.
 */
export async function readPage(io: ClientIo, context: string, request: PageRequest): Promise<Page> {
  const { served, namespace } = request;
  if (served.version !== undefined) return pageOf(rawReader(io, context), request);
  const place = namespace ? `--namespace=${namespace}` : '--all-namespaces';
  return { objects: await getObjects(io, context, groupResourceText(served), place), size: 0 };
}

/** The body of a GET to the API server. Throws `ClusterError`. Beyond `maxBytes` it may throw `ResponseTooLong`. */
export type ReadText = (path: string, maxBytes?: number) => Promise<string>;

export function rawReader(io: ClientIo, context: string): ReadText {
  return (path) => kubectl(io, context, ['get', '--raw', path]);
}

/** One page of a listing. `served` must have a version. */
export async function pageOf(
  read: ReadText,
  { served, namespace, withManagedFields, ...position }: PageRequest,
): Promise<Page> {
  const { resource, group, version = '', namespaced } = served;
  const place = namespaced && namespace ? { namespace } : {};
  const path = collectionPath({ apiVersion: apiVersionOf({ group, version }), resource, ...place });

  const { objects, size, token } = await boundedPage(read, `${path}?`, position.limit, position.token);
  return {
    objects: objects.map((one) => (withManagedFields || isRbac(one) ? one : withoutManagedFields(one))),
    size,
    ...(token && { token }),
  };
}

export function selectorParameters({ name, selector }: Query): URLSearchParams {
  return new URLSearchParams({
    ...(name !== undefined && { fieldSelector: nameSelector(name) }),
    ...(selector && { labelSelector: selector }),
  });
}

function isRbac(object: JsonObject): boolean {
  return stringAt(object, 'apiVersion').startsWith('rbac.authorization.k8s.io/');
}

/** A page whose objects have all their fields. */
interface WholePage extends Page {
  /** A watch from here misses nothing. */
  readonly resourceVersion: string;
}

/** An object can have 1.5 MiB, the limit of etcd, so the first page of a resource is small. */
export const FIRST_PAGE = 25;
/** The default `--chunk-size` of kubectl. */
const MOST_PER_PAGE = 500;
/** Characters of JSON. Later pages are sized for this, by the objects of the page before. */
const PAGE_SIZE = 2 * 1024 * 1024;

/** The `limit` of the next page. */
export function limitAfter({ objects, size }: Page): number {
  const fitting = Math.floor((PAGE_SIZE * objects.length) / Math.max(size, 1));
  return Math.min(Math.max(fitting, 1), MOST_PER_PAGE);
}

/** All pages of a collection. `path` has a `?`, and any selectors after it. */
export async function* pagesOf(read: ReadText, path: string): AsyncGenerator<WholePage> {
  let limit = FIRST_PAGE;
  let token: string | undefined;
  do {
    const page = await boundedPage(read, path, limit, token);
    [limit, token] = [limitAfter(page), page.token];
    yield page;
  } while (token !== undefined);
}

/** `stored` is the version of etcd. `cached` is that of the API server's watch cache, which feeds watches and informers. */
export type VersionKind = 'stored' | 'cached';

/** The `resourceVersion` of a list, at the cost of one object at most. `path` has a `?`, and any selectors after it. */
export async function presentVersion(read: ReadText, path: string, kind: VersionKind): Promise<string> {
  const [collection, query] = path.split('?');
  const parameters = new URLSearchParams(query);
  parameters.set('limit', '1');

  // The cache ignores the limit, so a name keeps its answer short. A list that has a name may be allowed only with that.
  if (kind === 'cached') {
    parameters.set('resourceVersion', '0');
    if (!parameters.has('fieldSelector')) parameters.set('fieldSelector', nameSelector('postern-probe'));
  }

  return (await wholePageAt(read, `${collection}?${parameters}`, MAX_RESPONSE_BYTES)).resourceVersion;
}

/**
 * The limits for all look-ups of a snapshot together; `length` is in characters of JSON. A Worker reads snapshots of up
 * to 16 MB, which also hold namespaces and params.
 */
export const SNAPSHOT_LIMITS = { objects: Number.POSITIVE_INFINITY, length: 12_000_000 } as const;

/** The objects of a query. Of a look-up, only one page is ever whole in memory. Throws `ClusterError` or `FactError`. */
export async function keptObjects(
  read: ReadText,
  path: string,
  { lookup, anySelector }: Query,
  onPage?: (objects: readonly JsonObject[]) => void,
): Promise<readonly JsonObject[]> {
  const cut = lookup && projection(lookup, SNAPSHOT_LIMITS);
  const kept: (readonly JsonObject[])[] = [];
  for await (const page of pagesOf(read, path)) {
    const objects = page.objects.filter((object) => matchesAnySelector(object, anySelector));
    // V8 keeps the text of a whole page for as long as a slice of it lives.
    const ofPage = cut ? objectsAt(parseJson(stringifyJson(objects.map(cut)))) : objects;
    onPage?.(ofPage);
    kept.push(ofPage);
  }
  return kept.flat();
}

/** The field selector for the object of a name. */
export function nameSelector(name: string): string {
  return `metadata.name=${name.replace(/[\\,=]/g, '\\$&')}`;
}

/** The page before cannot tell how large the next objects are, and 500 of them can have 750 MB. */
const MAX_PAGE_BYTES = 4 * PAGE_SIZE;
/** For a page of one object. Go writes six characters for each `<`, and an aggregated API may ignore the limit. */
const MAX_RESPONSE_BYTES = 64 * 1024 * 1024;

/** A page of `limit` objects, or of fewer if these take too many bytes. `path` has a `?`, and any selectors after it. */
async function boundedPage(read: ReadText, path: string, limit: number, token: string | undefined): Promise<WholePage> {
  const pagePath = `${path}${path.endsWith('?') ? '' : '&'}${pageParameters(limit, token)}`;
  try {
    return await wholePageAt(read, pagePath, limit === 1 ? MAX_RESPONSE_BYTES : MAX_PAGE_BYTES);
  } catch (error) {
    if (!(error instanceof ResponseTooLong) || limit === 1) throw error;
    return boundedPage(read, path, Math.ceil(limit / 8), token);
  }
}

function pageParameters(limit: number, token: string | undefined): URLSearchParams {
  return new URLSearchParams({ limit: String(limit), ...(token && { continue: token }) });
}

async function wholePageAt(read: ReadText, path: string, maxBytes: number): Promise<WholePage> {
  const text = await read(path, maxBytes);
  const list = listIn(text, path.replace(/\?.*/, ''));
  // The items of a built-in list have no type of their own.
  const type = { apiVersion: stringAt(list, 'apiVersion'), kind: stringAt(list, 'kind').replace(/List$/, '') };
  const next = stringAt(list, 'metadata', 'continue');
  return {
    objects: objectsAt(list, 'items').map((item) => ({ ...type, ...item })),
    size: text.length,
    resourceVersion: stringAt(list, 'metadata', 'resourceVersion'),
    ...(next && { token: next }),
  };
}

/** A proxy can answer with a page of its own, which must not read as an empty list. */
function listIn(text: string, path: string): JsonObject {
  try {
    const list = objectAt(parseDeepJson(text));
    const items = valueAt(list, 'items');
    if (list && (isList(items) || items === null)) return list;
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
  }
  throw new ClusterError('other', `the answer to ${path} is not a list of objects`);
}

export function withoutManagedFields(object: JsonObject): JsonObject {
  const { managedFields: _, ...metadata } = objectAt(object, 'metadata') ?? {};
  return { ...object, metadata };
}

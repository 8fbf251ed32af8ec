/** The cluster that a Pod runs in, without kubectl. It can do what a sender needs: read, make dry runs, and write its reports. */
import { apiVersionOf, BUILTIN_RESOURCES } from '#engine/kubernetes';
import { type JsonObject, stringAt, stringifyJson } from '#engine/values';
import { collectionPath } from '#runtime/facts';
import type { ClusterClient, Query } from './client.ts';
import { ClusterError, withoutTokens } from './cluster-error.ts';
import { infoOfVersion } from './cluster-info.ts';
import { keptObjects, pageOf, pagesOf } from './listing.ts';
import { exchange, objectIn, type PodApi, readerOf } from './pod-api.ts';
import { discoverInPod, pathOf } from './pod-discovery.ts';
import { eventsSince } from './pod-watch.ts';
import { applyInPod, deleteInPod } from './pod-write.ts';
import { confirmingReader } from './starting-server.ts';

/** RFC 7234: `299 - "text"`, where a backslash escapes the next character. */
const WARNING = /^\d{3} \S+ "((?:[^"\\]|\\.)*)"/;

/** With its margin, a watch that stalls is noticed within a minute, which is when the sender probes anyway. */
const WATCH_SECONDS = 40;

export function podClient(api: PodApi): ClusterClient {
  const read = confirmingReader(readerOf(api));
  const listOne: ClusterClient['list'] = async (query, onPage) =>
    keptObjects(read, await pathOf(api, query), query, onPage);
  const unsupported = (): Promise<never> =>
    Promise.reject(new ClusterError('other', 'this needs kubectl and a context'));
  return {
    async info() {
      const version = objectIn(await read('/version'));
      if (!version) throw new ClusterError('other', 'the answer to /version is not JSON');
      return infoOfVersion(version);
    },
    async list(query, onPage) {
      const lists = query.resource.split(',').map((resource) => listOne({ ...query, resource }, onPage));
      return (await Promise.all(lists)).flat();
    },
    resources: () => discoverInPod(api),
    page: (request) => pageOf(read, request),
    async *pages(query) {
      for await (const { objects } of pagesOf(read, await pathOf(api, query))) yield objects;
    },
    dryRun: (object) => dryRun(api, object).catch(({ message }: Error) => ({ isAdmitted: false, text: message })),
    watch: (query, onChange, signal) => watch(api, query, onChange, signal),
    apply: (objects) => applyInPod(api, objects),
    delete: (references) => deleteInPod(api, references),
    get: unsupported,
    checkRights: unsupported,
    endpoint: unsupported,
    credentials: unsupported,
  };
}

/**
 * Goes on from where each watch ended, so that the objects that exist are reported only once. The first version comes from a listing:
 * Kubernetes 1.34 refuses a watch without a version when its etcd cannot report progress.
 */
async function watch(api: PodApi, query: Query, onChange: () => void, signal: AbortSignal): Promise<void> {
  const path = await pathOf(api, query);
  const version = stringAt(objectIn(await readerOf(api, signal)(`${path}&limit=1`)), 'metadata', 'resourceVersion');
  onChange();
  for await (const _ of eventsSince(api, path, version, { signal, seconds: WATCH_SECONDS })) onChange();
}

/** The text has the form that kubectl prints. */
async function dryRun(api: PodApi, object: JsonObject): ReturnType<ClusterClient['dryRun']> {
  const [apiVersion, kind] = [stringAt(object, 'apiVersion'), stringAt(object, 'kind')];
  const row = BUILTIN_RESOURCES.find((one) => one.kind === kind && apiVersionOf(one) === apiVersion);
  if (!row || row.namespaced) throw new Error(`a Pod makes no dry run of a ${kind}`);
  const path = `${collectionPath({ apiVersion, resource: row.resource })}?dryRun=All&fieldValidation=Ignore`;
  const { response, text } = await exchange(api, path, { body: stringifyJson(object) });
  const answer = objectIn(text);
  const isAdmitted = response.statusCode === 201;
  const warnings = (response.headersDistinct['warning'] ?? []).map(
    (header) => `Warning: ${WARNING.exec(header)?.[1]?.replace(/\\(.)/g, '$1') ?? header}`,
  );
  const errors = isAdmitted ? [] : [`Error from server: ${stringAt(answer, 'message') || response.statusCode}`];
  return { isAdmitted, text: withoutTokens([...warnings, ...errors].join('\n')) };
}

/** What fleet operations need of a cluster. `kubectlClient` and `podClient` are the real ones. Methods reject with `InputError`, mostly a `ClusterError`. */
import type { CompiledLookup } from '#engine/policy';
import { type JsonObject, stringAt } from '#engine/values';
import type { ClusterInfo } from './cluster-info.ts';

export interface ClusterClient extends ClusterLister {
  /** `timeoutMs` is how long to wait for the API server. By default it is a minute. */
  info(timeoutMs?: number): Promise<ClusterInfo>;
  /** Lists objects. In a Pod, `onPage` gets what is kept of each page, and throws if the listing grows too large. */
  list(query: Query, onPage?: (objects: readonly JsonObject[]) => void): Promise<readonly JsonObject[]>;
  /** The same objects a page at a time and with all their fields, so that a caller need not hold them all. */
  readonly pages?: ((query: Query) => AsyncIterable<readonly JsonObject[]>) | undefined;
  /** Those of the objects that exist. */
  get(references: readonly ObjectReference[]): Promise<readonly JsonObject[]>;
  /**
   * Server-side apply, in order. Fields that others have added to an object are removed in the same step.
   * A `resourceVersion` is a precondition.
   * `existing` saves a read if the caller has just made it: those of the objects that exist, with their `managedFields`.
   */
  apply(objects: readonly JsonObject[], existing?: readonly JsonObject[]): Promise<void>;
  /** Tries `apply` as a server-side dry run. Rejects with the code `forbidden` if RBAC refuses it, and for no other reason. */
  checkRights(objects: readonly JsonObject[]): Promise<void>;
  /** Objects that do not exist are passed over. */
  delete(references: readonly ObjectReference[]): Promise<void>;
  /** Creates an object as a server-side dry run. `text` has the warnings and the error, each on a line. Never rejects. */
  dryRun(object: JsonObject): Promise<{ readonly isAdmitted: boolean; readonly text: string }>;
  /** The API's address in the kubeconfig. Rejects when a function could not verify its certificate. */
  endpoint(): Promise<Omit<ClusterCredentials, 'token'>>;
  /** How a service account reaches the API from outside. It must have a token Secret of its own name. */
  credentials(namespace: string, account: string): Promise<ClusterCredentials>;
  /** Calls `onChange` for the objects that exist, and after each change. Ends with the watch. A Pod's client rejects if that failed. */
  watch(query: Query, onChange: () => void, signal: AbortSignal): Promise<void>;
}

/** Enough to read every object of a cluster. */
export interface ClusterLister {
  resources(): Promise<Discovery>;
  page(request: PageRequest): Promise<Page>;
}

export interface Discovery {
  readonly served: readonly DiscoveredResource[];
  /** The group versions whose aggregated API server is down. */
  readonly unavailable: readonly string[];
}

export interface DiscoveredResource {
  readonly resource: string;
  /** Empty for the core group. */
  readonly group: string;
  /** The one that the cluster prefers. */
  readonly version?: string;
  readonly namespaced: boolean;
}

export interface PageRequest {
  readonly served: DiscoveredResource;
  /** The namespace to list. By default all. */
  readonly namespace?: string | undefined;
  /** The most objects in the page. */
  readonly limit: number;
  /** The `continue` token of the page before. Absent for the first page. */
  readonly token?: string | undefined;
  /** All objects then keep their `managedFields`. */
  readonly withManagedFields?: boolean | undefined;
}

export interface Page {
  /**
   * The objects, without `managedFields`. Roles and bindings keep those, which tell whether somebody has edited one of
   * Kubernetes' own.
   */
  readonly objects: readonly JsonObject[];
  /** The length of its JSON. */
  readonly size: number;
  /** The token for the next page, if there is one. The API server accepts it for about five minutes. */
  readonly token?: string;
}

/** Enough to look at a cluster. */
export type ClusterReader = Pick<ClusterClient, 'list' | 'get'>;

export interface Query {
  /** The resource as kubectl takes it: `configmaps`, `widgets.v1.example.com`. */
  readonly resource: string;
  /** The namespace to list. By default all. */
  readonly namespace?: string;
  readonly name?: string;
  readonly selector?: string;
  /** The look-up that is served. A client may drop other fields, and reject with `FactError` if too many are left. */
  readonly lookup?: CompiledLookup;
  /** Selectors for a `lookup`. The client may leave out the objects that match none of them. */
  readonly anySelector?: readonly string[];
}

/**
 * The namespace whose uid tells one cluster from another. A backup does not restore it, because every cluster has its
 * own.
 */
export const KUBE_SYSTEM: Query = { resource: 'namespaces', name: 'kube-system' };

export interface ObjectReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace?: string;
  readonly name: string;
}

export interface ClusterCredentials {
  readonly server: string;
  /** PEM; absent for one of a public authority. */
  readonly certificate?: string;
  readonly token: string;
}

export function referenceOf(object: JsonObject): ObjectReference {
  const namespace = stringAt(object, 'metadata', 'namespace');
  return {
    apiVersion: stringAt(object, 'apiVersion'),
    kind: stringAt(object, 'kind'),
    ...(namespace === '' ? {} : { namespace }),
    name: stringAt(object, 'metadata', 'name'),
  };
}

/** `ConfigMap shop/limits`. */
export function referenceText({ kind, namespace, name }: ObjectReference): string {
  return `${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`;
}

/** Returns the `referenceText` of an object, which also serves as its key. */
export function objectReferenceText(object: JsonObject): string {
  return referenceText(referenceOf(object));
}

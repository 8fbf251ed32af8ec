/**
 * The store routes: `GET` and `PUT /v1/store/<cluster>/<key>`. Through them a cluster's sender uploads snapshots and
 * reports, and its local copy fetches policies, without access to the bucket. Documents pass through with their
 * signatures. docs/reference/interfaces.md has the statuses.
 *
 * A request must be signed with one of the cluster's keys (`cluster-documents.ts`), be within its quota (`quota.ts`),
 * and name an object that it has a right to (`rights.ts`). An upload is also checked (`check-document.ts`).
 *
 * The client is `runtime/store/function.ts`, in Pods of any release, so the statuses must keep their meanings. It takes
 * a 404 to mean that its key is not accepted, which is why a missing object is a 204.
 */

import { NOT_FOUND, type Rejection, reject, rejectionResponse } from '#runtime/admission';
import {
  ANSWER_HEADER,
  BundleError,
  type BundleStore,
  type Cluster,
  type ClusterRight,
  checkedKey,
  contentDigest,
  fromEntityTag,
  isName,
  MAX_ROUTED_BYTES,
  RETIRED_HEADER,
  STORE_PATH,
  StoreError,
  toEntityTag,
  verifyRequest,
} from '#runtime/bundle';
import { CHECK_TIMEOUT_MS } from '../clusters/shared-load.ts';
import { TooManyUnknownNames } from '../clusters/unknown-names.ts';
import { after } from '../deadline.ts';
import { BROKEN_BODY, isUsedBodyError, readBodyBytes } from '../http/body.ts';
import type { AppOptions } from '../options.ts';
import { createThrottledCounter } from '../telemetry/throttled-counter.ts';
import { checkUpload, isBaseInUse, MAX_SKEW_MS } from './check-document.ts';
import { createClusterDocuments } from './cluster-documents.ts';
import { createQuota, type QuotaTurn } from './quota.ts';
import { type Claim, rightFor } from './rights.ts';

/** A request with a valid signature. */
interface SignedCall {
  readonly name: string;
  readonly cluster: Cluster;
  readonly key: string;
  readonly request: Request;
  readonly turn: QuotaTurn;
  readonly signal: AbortSignal;
}

const TOO_MANY = reject(429, 'too many requests to the store', 1);

/**
 * Creates the handler of the store routes. `store` checks signatures, and `unverified` is the same store without that.
 */
export function createStoreRoutes(
  { store, log, now = Date.now, platform }: AppOptions,
  unverified: BundleStore,
): (request: Request) => Promise<Response> {
  const clusterDocuments = createClusterDocuments(store, now, platform?.sharesReads ?? false);
  const takeTurn = createQuota(now);
  /** The store's last error, for the line that `storeFailures` logs at most once a minute. */
  let failure = '';
  const storeFailures = createThrottledCounter(now, (_, count) =>
    log({ event: 'store-failure', count, message: failure }),
  );

  /**
   * Finds the right that allows a call. Without one it reads the cluster's document again: the cluster can have read a
   * newer one than is cached here, which names another channel or bundle.
   */
  const rightOf = async (call: SignedCall, access: Claim['access']): Promise<ClusterRight | undefined> => {
    const { name, cluster, key, request, signal } = call;
    const claim = { name, cluster, key, access, retired: request.headers.get(RETIRED_HEADER)?.split(' ') ?? [] };
    const right = await rightFor(store, claim);
    if (right) return right;

    const newer = await clusterDocuments.reread(name, signal);
    return newer && newer.revision !== cluster.revision ? rightFor(store, { ...claim, cluster: newer }) : undefined;
  };

  /** Answers a GET: 200 with the object, 304 if its etag is unchanged, or 204, not 404, if there is none. */
  const read = async (call: SignedCall): Promise<Response | Rejection> => {
    const { name, key, request, turn, signal } = call;
    if (!(await rightOf(call, 'read'))) return reject(403, `the cluster \`${name}\` may not read this`);

    const ifNoneMatch = fromEntityTag(request.headers.get('if-none-match'));
    const got = await unverified.get(key, { ...(ifNoneMatch && { ifNoneMatch }), maxBytes: MAX_ROUTED_BYTES, signal });
    if (got.kind !== 'object') return storeResponse(got.kind === 'missing' ? 204 : 304);
    turn.charge(got.bytes.byteLength);
    return storeResponse(200, got.etag, got.bytes);
  };

  /** Answers a PUT, which must be conditional: 204 if it is stored, or 412 if the condition fails. */
  const write = async (call: SignedCall): Promise<Response | Rejection> => {
    const { name, cluster, key, request, turn, signal } = call;

    // Check the condition and the right.
    const etag = fromEntityTag(request.headers.get('if-match'));
    if (etag === undefined && request.headers.get('if-none-match') !== '*')
      return reject(400, 'a write needs `If-Match` or `If-None-Match: *`');
    const right = await rightOf(call, etag === undefined ? 'create' : 'replace');
    if (!right) return reject(403, `the cluster \`${name}\` may not write this`);

    // Read the body.
    const bytes = await readBodyBytes(request, MAX_ROUTED_BYTES).catch((error: unknown) => {
      if (isUsedBodyError(error)) throw error;
      return null;
    });
    turn.charge(bytes?.byteLength ?? MAX_ROUTED_BYTES);
    if (bytes === null) return BROKEN_BODY;
    if (!bytes) return reject(413, `an object may have ${MAX_ROUTED_BYTES} bytes`);
    if (request.headers.get('content-digest') !== (await contentDigest(bytes)))
      return reject(400, 'the body does not have the digest in `Content-Digest`');

    // Check the document, also against the one that it replaces.
    const found = etag === undefined ? undefined : await unverified.get(key, { signal });
    const replaced = found?.kind === 'object' && found.etag === etag ? found.bytes : undefined;
    if (found && !replaced) return storeResponse(412);
    const upload = { kind: right.kind, cluster: name, keys: cluster.keys ?? [], key, bytes, replaced };
    const rejection = await checkUpload(upload, now(), turn.chargeUnpacking);
    if (rejection) return rejection;
    if (replaced && (await isBaseInUse(unverified, name, key, signal))) return storeResponse(412);

    const put = await (etag === undefined
      ? unverified.putIfAbsent(key, bytes)
      : unverified.putIfMatch(key, bytes, etag));
    return put.kind === 'stored' ? storeResponse(204, put.etag) : storeResponse(412);
  };

  /** Authenticates a request, and runs it within the cluster's quota. Any unverified caller gets the same 404. */
  const respond = async (request: Request): Promise<Response | Rejection> => {
    const { method, headers } = request;
    const path = new URL(request.url).pathname;
    const [name, ...segments] = path.slice(STORE_PATH.length + 1).split('/');
    if (!isName(name) || !headers.has('signature')) return NOT_FOUND;

    // Authenticate the cluster.
    const signal = after(CHECK_TIMEOUT_MS);
    const cluster = await clusterDocuments.find(name, signal);
    const signature = await verifyRequest({ method, path, headers }, cluster?.keys ?? []);
    if (!cluster || !signature) return NOT_FOUND;
    if (Math.abs(signature.createdAt - now()) > MAX_SKEW_MS) return wrongClock(signature.createdAt, now());

    const turn = takeTurn(name);
    if (!turn) return TOO_MANY;
    try {
      const call = { name, cluster, key: segments.join('/'), request, turn, signal };
      if (!isKey(call.key)) return reject(400, 'this is no key of the store');
      return await (method === 'PUT' ? write(call) : read(call));
    } finally {
      turn.end();
    }
  };

  /**
   * Turns an expected error into a rejection, and throws any other. Anybody can get these answers, so they lack the
   * provider's text, which follows a semicolon. The log has it.
   */
  const rejectionOf = (error: unknown): Rejection => {
    if (error instanceof TooManyUnknownNames) return TOO_MANY;
    const isTimeout = error instanceof Error && error.name === 'TimeoutError';
    if (!(error instanceof StoreError || error instanceof BundleError || isTimeout)) throw error;
    if (error instanceof StoreError && error.code === 'too-large') return reject(413, error.message);
    failure = error.message;
    storeFailures.count('');
    return reject(503, `the function cannot use its store: ${error.message.replace(/;.*/s, '')}`, 1);
  };

  return async (request) => {
    const response = await respond(request).catch(rejectionOf);
    return 'kind' in response ? rejectionResponse(response) : response;
  };
}

/** Builds a response with `ANSWER_HEADER`, by which the client tells it from a proxy's. */
function storeResponse(status: number, etag?: string, body?: Uint8Array<ArrayBuffer>): Response {
  const headers = {
    [ANSWER_HEADER]: '1',
    'cache-control': 'no-store, no-transform',
    ...(etag !== undefined && { etag: toEntityTag(etag) }),
    ...(body && { 'content-type': 'application/octet-stream' }),
  };
  return new Response(body ?? null, { status, headers });
}

function wrongClock(signedAt: number, now: number): Rejection {
  const theirs = new Date(signedAt).toISOString();
  const ours = new Date(now).toISOString();
  return reject(401, `the request was signed at ${theirs}, but it is ${ours}: set the clock of the cluster's nodes`);
}

function isKey(key: string): boolean {
  try {
    return checkedKey(key) === key;
  } catch {
    return false;
  }
}

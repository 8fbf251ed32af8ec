/**
 * Reads objects and lists from a cluster's API server, for live facts (`live.ts`, `live-lookups.ts`). It adds retries,
 * and turns each failure into a `FactError`, whose code decides whether the request is denied or the fail mode applies.
 * The platform supplies the HTTP client, as a `CallApi`.
 */
import type { ParamNeed } from '#engine/policy';
import { isList, isObject, type JsonObject, objectAt, own, parseDeepJson, stringAt } from '#engine/values';
import { isBrokenConnection, RETRIES, type RetryOptions, retryForStatus, withRetries } from '#runtime/retry';
import { FactError } from './fact-source.ts';
import { isTlsFailure } from './tls-failure.ts';

/** A request to the API server: a GET, or a POST when there is a body. */
export interface ApiCall {
  readonly path: string;
  readonly body?: string;
  readonly timeoutMs: number;
  /** Gets the size of each part of the response as it arrives, in bytes. */
  readonly onData?: ((bytes: number) => void) | undefined;
}

interface ApiReply {
  readonly status: number;
  readonly text: string;
  /** The header `Retry-After`. */
  readonly retryAfter?: string | undefined;
}

/**
 * Sends a request to the API server of a cluster. Rejects when there is no response in time, and with `ReplyTooLong`.
 */
export type CallApi = (call: ApiCall) => Promise<ApiReply>;

/** A response exceeds what the function reads at once. */
export class ReplyTooLong extends Error {}

/** `CallApi` with retries and a deadline. Rejects with `FactError`. */
export type Ask = (call: Omit<ApiCall, 'timeoutMs'>) => Promise<ApiReply>;

/** More retries than for a store, because a review has no earlier copy of a live fact to fall back on. */
const schedule = { ...RETRIES.fault, retries: 5 };

const API_RETRIES: RetryOptions<ApiReply> = {
  afterReply: ({ status, retryAfter }) => retryForStatus(status, retryAfter, schedule),
  afterError: (error) => (isBrokenConnection(error) ? { schedule } : undefined),
};

/**
 * Adds retries to `callApi`, and turns its errors into `FactError`: `too-large` for a reply that is too long,
 * `untrusted` for a TLS failure, or else `unavailable`. `timeLeft` gives the milliseconds until the review's deadline.
 */
export function askWithin(callApi: CallApi, timeLeft: () => number): Ask {
  return (call) =>
    withRetries(() => callApi({ ...call, timeoutMs: timeLeft() }), { ...API_RETRIES, timeLeft }).catch(
      (error: unknown) => {
        throw toFactError(error, call.path);
      },
    );
}

/** Classifies the error of a call. It stays the `cause`, by which `live-lookups.ts` knows a page that is too long. */
function toFactError(error: unknown, path: string): FactError {
  const why = error instanceof Error ? error.message : '';
  if (error instanceof ReplyTooLong)
    return new FactError('too-large', `cannot read ${withoutQuery(path)}: ${why}`, error);

  if (isTlsFailure(codeOf(error))) {
    const message = `the API of the cluster has a certificate that is not trusted (${why}): \`postern sync\` renews its authority`;
    return new FactError('untrusted', message, error);
  }
  return new FactError('unavailable', `the API of the cluster does not answer: ${why}`, error);
}

function codeOf(error: unknown): unknown {
  return error instanceof Error && 'code' in error ? error.code : undefined;
}

/** The path of an API version: `/api/v1` or `/apis/apps/v1`. */
export function versionPath(apiVersion: string): string {
  return apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
}

/** Returns the path of a resource: `/apis/apps/v1/namespaces/shop/deployments`, or without a namespace for all. */
export function collectionPath({
  apiVersion,
  namespace,
  resource,
}: Pick<ParamNeed, 'apiVersion' | 'namespace' | 'resource'>): string {
  const place = namespace === undefined ? '' : `/namespaces/${encodeURIComponent(namespace)}`;
  return `${versionPath(apiVersion)}${place}/${resource}`;
}

/** A 404 that is not about one object: the cluster does not serve the resource, or a proxy has lost its backend. */
export class NoSuchPath extends FactError {}

/**
 * Gets one object, which must be of this `kind`. Resolves to `undefined` if the API server says that there is none.
 * Rejects with `NoSuchPath` for any other 404, and with `FactError` for other failures.
 */
export async function getObject(ask: Ask, path: string, kind: string): Promise<JsonObject | undefined> {
  const reply = await ask({ path });
  const status = reply.status === 404 ? parseBody(reply.text) : undefined;
  // For a path that it does not serve, the API server also says NotFound, but with empty `details`.
  const details = objectAt(status, 'details');
  const isAboutPath = details !== undefined && stringAt(details, 'name') === '';
  if (stringAt(status, 'reason') === 'NotFound' && !isAboutPath) return undefined;

  return bodyOf(reply, path, (found) => stringAt(found, 'kind') === kind);
}

/** Gets a document that has a list in `field`, such as the `items` of a collection. Rejects with `FactError`. */
export async function getList(ask: Ask, path: string, field = 'items'): Promise<JsonObject> {
  return bodyOf(await ask({ path }), path, (found) => isList(own(found, field)));
}

/**
 * Returns the JSON body of a 200 reply, or throws `FactError`. A proxy in front of the API server can also answer 200,
 * so the body must pass `isExpected`.
 */
function bodyOf({ status, text }: ApiReply, path: string, isExpected: (found: JsonObject) => boolean): JsonObject {
  const place = withoutQuery(path);
  if (status === 404) throw new NoSuchPath('unavailable', `the API of the cluster does not serve ${place} (404)`);
  if (status !== 200) throw refused(status, `read ${place}`);

  const found = parseBody(text);
  if (!found) throw new FactError('unavailable', `the answer of the cluster to ${place} is not JSON`);
  if (isExpected(found)) return found;
  throw new FactError('unavailable', `${place} is not answered by the API of the cluster, but by something else`);
}

function withoutQuery(path: string): string {
  return path.replace(/\?.*/, '');
}

/** The error for an unexpected status. `what` completes "the function may not …". */
export function refused(status: number, what: string): FactError {
  if (status === 401 || status === 403) {
    const fix = '`postern sync` gives its service account the right';
    // Keep the status in parentheses. Commands get only this text, and `fleet/operations/observe/probe.ts` parses
    // `(401)` and `(403)` out of it: after a 401 a sync gets a new token, and after a 403 it keeps the credentials.
    return new FactError('not-covered', `the function may not ${what} in the cluster (${status}); ${fix}`);
  }
  return new FactError('unavailable', `the API of the cluster answered ${status} to: ${what}`);
}

/** Parses a response body. Returns `undefined` for anything but a JSON object. */
export function parseBody(text: string): JsonObject | undefined {
  try {
    const value = parseDeepJson(text);
    return isObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

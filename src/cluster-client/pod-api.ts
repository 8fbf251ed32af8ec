/** Requests of a Pod to its own API server, with its service account ("Accessing the Kubernetes API from a Pod" in the Kubernetes manual). */

import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { Agent } from 'node:https';
import { isIPv6 } from 'node:net';
import { join } from 'node:path';
import { JsonError, type JsonObject, objectAt, parseDeepJson, stringAt } from '#engine/values';
import { openResponse, readWhole } from '#runtime/http-client/client.ts';
import { isBrokenConnection, parseRetryAfter, RETRIES, retryForStatus, withRetries } from '#runtime/retry';
import { ClusterError, ResponseTooLong } from './cluster-error.ts';
import type { ClientIo } from './io.ts';
import type { ReadText } from './listing.ts';

const ACCOUNT_FOLDER = '/var/run/secrets/kubernetes.io/serviceaccount';
/** The API server's own limit for a request that is no watch. */
const TIMEOUT_MS = 60_000;

export interface ApiRequest {
  /** By default a request with a body is a POST. A PATCH is a server-side apply. */
  readonly method?: 'PATCH' | 'DELETE';
  readonly body?: string;
  /** The time until the whole answer must have arrived, not only its headers. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
  /** The limit for the body in `exchange`. A longer one is a `ResponseTooLong`. */
  readonly maxBytes?: number | undefined;
}

/** Resolves when the headers of the answer have come, whatever its status. Rejects with `ClusterError`. */
export type PodApi = (path: string, request?: ApiRequest) => Promise<IncomingMessage>;

/** An answer of the API server that is no success. */
export class StatusError extends ClusterError {
  readonly status: number;
  /** The pause that the API server asks for; 0 for none. */
  readonly retryAfterMs: number;
  constructor(status: number, path: string, message: string, retryAfterMs = 0) {
    const text = `the API server answered ${status} to ${path.replace(/\?.*/, '')}${message && `: ${message}`}`;
    super(status === 403 ? 'forbidden' : 'other', text);
    this.status = status;
    this.retryAfterMs = retryAfterMs;
  }
}

/** Returns the API of the Pod's own cluster. `undefined` outside a Pod, and where `KUBECONFIG` is set. */
export function podApi(env: ClientIo['env']): PodApi | undefined {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port, KUBECONFIG: kubeconfig } = env;
  if (!host || !port || kubeconfig) return undefined;
  const server = `https://${isIPv6(host) ? `[${host}]` : host}:${port}`;
  const folder = env['POSTERN_SERVICE_ACCOUNT_DIR'] || ACCOUNT_FOLDER;
  // With NODE_USE_ENV_PROXY, the global agent would send these requests to a proxy. The options are those of that agent.
  const agent = new Agent({ keepAlive: true, timeout: 5_000 });
  const send: PodApi = async (
    path,
    { body, method = body === undefined ? 'GET' : 'POST', timeoutMs = TIMEOUT_MS, signal } = {},
  ) => {
    // The kubelet replaces the token before it expires, so each request reads it again.
    const read = (file: string): Promise<string> => readFile(join(folder, file), 'utf8');
    const [token, certificate] = await Promise.all([read('token'), read('ca.crt')]);
    const headers = {
      accept: 'application/json',
      authorization: `Bearer ${token.trim()}`,
      'user-agent': 'postern',
      ...(body !== undefined && {
        'content-type': method === 'PATCH' ? 'application/apply-patch+yaml' : 'application/json',
      }),
    };
    return openResponse(`${server}${path}`, { method, headers, body, certificate, agent, timeoutMs, signal });
  };
  return (path, options) => send(path, options).catch(throwUnreachable);
}

export function throwUnreachable(error: Error): never {
  if (error instanceof ClusterError) throw error;
  throw new ClusterError(
    'other',
    `cannot reach the API server with the Pod's service account: ${error.message}`,
    error,
  );
}

/** The whole body. Rejects with `ClusterError` when it is cut short, or too long. */
async function textOf(response: IncomingMessage, maxBytes = Number.POSITIVE_INFINITY): Promise<string> {
  const body = await readWhole(response, (_, totalBytes) => {
    if (totalBytes > maxBytes) throw new ResponseTooLong('other', `a response has more than ${maxBytes / 2 ** 20} MiB`);
  }).catch(throwUnreachable);
  return body.toString('utf8');
}

/** The response to a GET that succeeds. Rejects with `ClusterError`. */
export async function opened(api: PodApi, path: string, options?: ApiRequest): Promise<IncomingMessage> {
  const response = await api(path, options);
  if (response.statusCode === 200) return response;
  throw statusError(path, { response, text: await textOf(response) });
}

interface Exchange {
  readonly response: IncomingMessage;
  readonly text: string;
}

/**
 * A request that is safe to repeat, with its whole response. As in client-go, it is repeated after a broken connection,
 * and after a status that comes with `Retry-After`. Rejects with `ClusterError`.
 */
export function exchange(api: PodApi, path: string, options: ApiRequest = {}): Promise<Exchange> {
  const send = async (): Promise<Exchange> => {
    const response = await api(path, options);
    return { response, text: await textOf(response, options.maxBytes) };
  };

  return withRetries(send, {
    afterReply: ({ response: { statusCode = 0, headers } }) =>
      headers['retry-after'] ? retryForStatus(statusCode, headers['retry-after'], RETRIES.fault) : undefined,
    afterError: (error) => (isBrokenConnection(error) ? { schedule: RETRIES.fault } : undefined),
    signal: options.signal,
  });
}

/** The body of a GET that succeeds, with the retries of `exchange`. Rejects with `ClusterError`. */
export async function readApiBody(api: PodApi, path: string, options?: ApiRequest): Promise<string> {
  const result = await exchange(api, path, options);
  if (result.response.statusCode !== 200) throw statusError(path, result);
  return result.text;
}

export function readerOf(api: PodApi, signal?: AbortSignal): ReadText {
  return (path, maxBytes) => readApiBody(api, path, { signal, maxBytes });
}

export function statusError(path: string, { response, text }: Exchange): StatusError {
  const retryAfterMs = parseRetryAfter(response.headers['retry-after']);
  return new StatusError(response.statusCode ?? 0, path, stringAt(objectIn(text), 'message'), retryAfterMs);
}

/** Parses a JSON object. `undefined` for any other text. */
export function objectIn(text: string): JsonObject | undefined {
  try {
    return objectAt(parseDeepJson(text));
  } catch (error) {
    if (error instanceof JsonError) return undefined;
    throw error;
  }
}

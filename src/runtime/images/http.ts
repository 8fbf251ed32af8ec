/** One bounded request to a registry, with its retries. */
import { type Json, parseJson } from '#engine/values';
import { isTlsFailure } from '#runtime/facts';
import { RETRIES, retryForStatus, withRetries } from '#runtime/retry';
import type { Connections } from './connections.ts';
import { ImageFailure, timeoutFailure, Unavailable, untrustedFailure } from './failure.ts';
import { MAX_BODY_BYTES, type Spend } from './limits.ts';

/** As much of `fetch` as requests to registries need. */
export type RegistryFetch = (
  url: URL,
  init: { method: string; headers: Record<string, string>; redirect: 'manual'; signal: AbortSignal; body?: string },
) => Promise<Response>;

export interface Bounds {
  /** By default the platform's `fetch`. */
  readonly fetch?: RegistryFetch | undefined;
  readonly signal: AbortSignal;
  readonly spend: Spend;
  readonly connections: Connections;
  /** Milliseconds until the review needs its answers. No retry begins later. */
  timeLeft(): number;
}

export interface RegistryRequest {
  readonly method?: 'HEAD';
  readonly headers?: Readonly<Record<string, string>>;
  /** Reads only so many bytes of the body, and drops the rest. */
  readonly firstBytes?: number;
}

export interface RegistryReply {
  readonly status: number;
  readonly headers: Headers;
  readonly body: Uint8Array<ArrayBuffer>;
}

/** A request without a response for so long is sent a second time. The first stays open, because the registry may just be slow. */
export const HEDGE_MS = 1_000;

/** The last response, whatever its status. It follows no redirect. Rejects with `ImageFailure`. */
export function send(url: URL, sent: RegistryRequest, bounds: Bounds): Promise<RegistryReply> {
  return withRetries(() => sendOnce(url, sent, bounds), {
    afterReply: ({ status, headers }) => retryForStatus(status, headers.get('retry-after'), RETRIES.fault),
    afterError: (error) => (error instanceof Unavailable ? { schedule: RETRIES.fault } : undefined),
    timeLeft: bounds.timeLeft,
  });
}

async function sendOnce(url: URL, sent: RegistryRequest, bounds: Bounds): Promise<RegistryReply> {
  const { signal, spend, connections } = bounds;
  const start = async (): Promise<Response> => {
    spend('requests');
    const headers = { 'user-agent': 'postern', ...sent.headers };
    return (bounds.fetch ?? fetch)(url, { method: sent.method ?? 'GET', headers, redirect: 'manual', signal });
  };
  try {
    const response = await connections.use(() => hedged(start, () => connections.noteSilence(url.host)));
    const body = await bodyOf(response, url, spend, sent.firstBytes);
    return { status: response.status, headers: response.headers, body };
  } catch (error) {
    if (error instanceof ImageFailure) throw error;
    throw signal.aborted ? timeoutFailure(url.host, connections) : connectionFailure(url.host, error);
  }
}

/** The first response of up to two attempts. The first attempt decides about a failure. */
function hedged(start: () => Promise<Response>, onSilence: () => void): Promise<Response> {
  return new Promise((resolve, reject) => {
    let isAnswered = false;
    const take = (response: Response): void => {
      if (isAnswered) response.body?.cancel().catch(() => undefined);
      isAnswered = true;
      resolve(response);
    };
    const timer = setTimeout(() => {
      onSilence();
      start().then(take, () => undefined);
    }, HEDGE_MS);
    start()
      .then(take, reject)
      .finally(() => clearTimeout(timer));
  });
}

function connectionFailure(host: string, error: unknown): ImageFailure {
  // A user can cause this one with many images, so it is no outage.
  if (/too many subrequests/i.test(String(error)))
    return new ImageFailure("the images need more subrequests than the Worker's plan allows");
  const code = (error as { cause?: { code?: unknown } }).cause?.code;
  if (isTlsFailure(code)) return untrustedFailure(host, code);
  return new Unavailable(`${host} cannot be reached${typeof code === 'string' ? ` (${code})` : ''}`);
}

async function bodyOf(
  { body }: Response,
  { host }: URL,
  spend: Spend,
  firstBytes = Number.POSITIVE_INFINITY,
): Promise<Uint8Array<ArrayBuffer>> {
  const reader = body?.getReader();
  const chunks: Uint8Array<ArrayBuffer>[] = [];
  let length = 0;
  try {
    while (length < firstBytes) {
      const chunk = (await reader?.read())?.value?.subarray(0, firstBytes - length);
      if (!chunk) break;
      length += chunk.length;
      if (length > MAX_BODY_BYTES)
        throw new ImageFailure(`a response of ${host} has more than ${MAX_BODY_BYTES} bytes`);
      spend('bytes', chunk.length);
      chunks.push(chunk);
    }
  } finally {
    await reader?.cancel().catch(() => undefined);
  }
  return new Uint8Array(await new Blob(chunks).arrayBuffer());
}

/** Parses JSON, and returns `null` for anything else: the error of a parser would quote the text. */
export function jsonOf(bytes: Uint8Array): Json {
  try {
    return parseJson(new TextDecoder().decode(bytes));
  } catch {
    return null;
  }
}

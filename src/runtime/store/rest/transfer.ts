/** One HTTP request to an object store, with limits for its time and for the size of its response. */
import { Agent as HttpAgent, type IncomingHttpHeaders } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { agentFor, openResponse, partOf, readWithProgress } from '#runtime/http-client/client.ts';

export interface RestRequest {
  readonly method: 'GET' | 'POST' | 'PUT';
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
}

export interface RestResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export interface TransferLimits {
  /** The time for a request without bodies. Each body adds time for its size. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  /** Throws if a response with this status may not have so many bytes. */
  readonly checkSize: (status: number, bytes: number) => void;
  /** Gets the share of the body that has come, first with the headers. It throws to refuse the rest. */
  readonly onProgress?: ((head: Omit<RestResponse, 'body'>, part: number | undefined) => void) | undefined;
}

export class TransferTimeout extends Error {}

/** These two are those of the S3 store. A transfer that is slower counts as failed. */
const SLOWEST_BYTES_PER_MS = 20;
const AGENT_OPTIONS = { keepAlive: true, maxSockets: 50 };

const AGENTS = { http: new HttpAgent(AGENT_OPTIONS), https: new HttpsAgent(AGENT_OPTIONS) };

/** Resolves for any status, and follows no redirect. Rejects with `TransferTimeout`, or with the error of Node. */
export async function transfer({ url, ...request }: RestRequest, limits: TransferLimits): Promise<RestResponse> {
  const cancellation = new AbortController();
  const signal = limits.signal ? AbortSignal.any([limits.signal, cancellation.signal]) : cancellation.signal;

  let timer: NodeJS.Timeout | undefined;
  /** Gives a step that began at `since` the time for so many bytes. */
  const allowTimeFor = (bytes: number, since: number): void => {
    const allowedMs = limits.timeoutMs + Math.floor(bytes / SLOWEST_BYTES_PER_MS);
    const expire = (): void => cancellation.abort(new TransferTimeout(`no answer in ${allowedMs} ms`));
    clearTimeout(timer);
    timer = setTimeout(expire, Math.max(0, since + allowedMs - performance.now()));
  };

  try {
    allowTimeFor(request.body?.byteLength ?? 0, performance.now());
    const response = await openResponse(url, { ...request, agent: agentFor(url, AGENTS), signal });
    const { statusCode: status = 0, headers } = response;

    const bodyBegan = performance.now();
    const announcedBytes = Number(headers['content-length'] ?? 0);
    limits.checkSize(status, announcedBytes);
    allowTimeFor(announcedBytes, bodyBegan);

    // A chunked body, such as Azure's listing, announces no size. It earns its time as its bytes come.
    const body = await readWithProgress(response, (totalBytes) => {
      limits.checkSize(status, totalBytes);
      limits.onProgress?.({ status, headers }, partOf(response, totalBytes));
      if (totalBytes > announcedBytes) allowTimeFor(totalBytes, bodyBegan);
    });
    return { status, headers, body };
  } catch (error) {
    cancellation.abort();
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

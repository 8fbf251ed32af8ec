/**
 * The HTTP and HTTPS client for Node. Node's own `fetch` cannot be told which certificate to trust, and cannot use a
 * proxy. Errors do not name the URL, because that can hold a token.
 */
import { type Agent, globalAgent as httpAgent, type IncomingMessage, request as requestHttp } from 'node:http';
import { globalAgent as httpsAgent, request as requestHttps } from 'node:https';
import { closeIdleConnections, closeStaleConnections } from './idle-connections.ts';
import { proxyAgent, USER_AGENT } from './proxy.ts';

export interface HttpRequest {
  readonly method: string;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly body?: string | Uint8Array | undefined;
  /** PEM. Absent: the authorities that Node trusts. */
  readonly certificate?: string | undefined;
  /** The agent, by default that of `agentFor`. Any other bypasses the proxy. */
  readonly agent?: Agent | undefined;
  /** The time until the whole response must have arrived, not only its headers. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Connection pools, by the scheme of the URL. */
export type Agents = Readonly<Record<'http' | 'https', Agent>>;

const GLOBAL_AGENTS: Agents = { http: httpAgent, https: httpsAgent };

/** Chooses the agent for a URL. With `HTTPS_PROXY`, the proxy's takes the place of `agents.https`. */
export function agentFor(url: string, agents: Agents = GLOBAL_AGENTS): Agent {
  return isPlain(url) ? agents.http : (proxyAgent() ?? agents.https);
}

/**
 * Resolves when the headers have come, whatever the status, and follows no redirect. Rejects with the error of Node, of
 * the timeout, or with the signal's reason. After the headers, reading the body rejects with that error instead.
 */
export async function openResponse(url: string, request: HttpRequest): Promise<IncomingMessage> {
  const { method, headers, body, certificate, agent = agentFor(url), timeoutMs, signal } = request;
  signal?.throwIfAborted();
  closeStaleConnections(agent);

  const send = isPlain(url) ? requestHttp : requestHttps;
  const trust = certificate === undefined ? {} : { ca: certificate };
  const sent = send(url, { method, headers: { 'user-agent': USER_AGENT, ...headers }, agent, ...trust });

  return new Promise((resolve, reject) => {
    let response: IncomingMessage | undefined;

    // A request that waits for a free connection or a tunnel reports its end only when it gets one.
    const cancel = (error: Error): void => {
      cleanUp();
      reject(error);
      (response ?? sent).destroy(error);
    };
    const onAbort = (): void => cancel(signal?.reason);
    const onTimeout = (limitMs: number): void => cancel(new Error(`no answer within ${Math.ceil(limitMs)} ms`));

    const timer = timeoutMs === undefined ? undefined : setTimeout(onTimeout, Math.max(1, timeoutMs), timeoutMs);
    const cleanUp = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', onAbort);
    };
    signal?.addEventListener('abort', onAbort);

    sent.on('close', cleanUp);
    sent.on('error', (error) => {
      closeIdleConnections(agent);
      reject(error);
    });
    sent.on('response', (incoming) => {
      response = incoming;
      resolve(incoming);
    });
    sent.end(body);
  });
}

/**
 * The whole body. `onChunk` gets the bytes of each part, and of all parts so far. It throws to refuse the rest, which
 * closes the connection. Rejects also if the connection ends before the body does.
 */
export async function readWhole(
  response: IncomingMessage,
  onChunk: (bytes: number, totalBytes: number) => void,
): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let totalBytes = 0;

  for await (const chunk of response as AsyncIterable<Buffer>) {
    totalBytes += chunk.byteLength;
    onChunk(chunk.byteLength, totalBytes);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** Like `readWhole`, but `onProgress` gets the bytes so far, and is first called with 0 before any is read. */
export async function readWithProgress(
  response: IncomingMessage,
  onProgress: (totalBytes: number) => void,
): Promise<Buffer> {
  try {
    onProgress(0);
  } catch (error) {
    response.destroy();
    throw error;
  }
  return readWhole(response, (_, totalBytes) => onProgress(totalBytes));
}

/** Returns the share of a response's body that `totalBytes` are; `undefined` if it announces no length. */
export function partOf({ headers }: Pick<IncomingMessage, 'headers'>, totalBytes: number): number | undefined {
  const announcedBytes = Number(headers['content-length'] ?? 0);
  return announcedBytes > 0 ? totalBytes / announcedBytes : undefined;
}

/** Returns a message's headers in the form that `Response` takes. */
export function headersOf({ headers }: IncomingMessage): [string, string][] {
  return Object.entries(headers).map(([name, value]) => [name, String(value)]);
}

function isPlain(url: string): boolean {
  return url.startsWith('http:');
}

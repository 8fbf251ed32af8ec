/** A client that trusts the certificate of one server. */
import { request } from 'node:https';
import { buffer } from 'node:stream/consumers';

export interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  readonly bytes: Buffer;
}

export interface Sent {
  readonly method: string;
  /** Path with its query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Uint8Array;
}

/** Sends one request on a new connection. The response has its body as text and as `bytes`. */
export async function send(
  { url, certificate },
  { method = 'GET', path = '/', headers = {}, body = '' }: Partial<Sent> = {},
): Promise<Answer> {
  const response = await new Promise((resolve, reject) => {
    request(url, { ca: certificate, method, path, headers, agent: false }, resolve).on('error', reject).end(body);
  });

  const bytes = await buffer(response);
  return { status: response.statusCode, headers: response.headers, body: bytes.toString('utf8'), bytes };
}

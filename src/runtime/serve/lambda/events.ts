/**
 * Turns a Lambda event into a call of the app, and the app's response into Lambda's result.
 *
 * Hono's adapter can do that for all kinds of event, but makes a `Request` of each. Node loads its whole HTTP client
 * for the first one, which is a tenth of a cold start. So a review that comes through a function URL or an HTTP API
 * gets plain objects, with only those members of `Request` and `Response` that its route uses. If the route needs a
 * further member, add it to `ReviewHttpRequest` and `plainRequest`.
 */
import type { Hono } from 'hono';
import { type APIGatewayProxyResult, handle, type LambdaEvent } from 'hono/aws-lambda';
import type { App } from '../app.ts';
import type { ReviewHttpRequest } from '../http/body.ts';
import { withoutBasePath } from './base-path.ts';

/** Payload format 2.0. */
type HttpEvent = Extract<LambdaEvent, { rawPath: string }>;
type Fetch = (request: Request) => ReturnType<App['fetch']>;

/** Whether an event comes from a function URL, API Gateway or a load balancer. */
export function isHttpEvent(event: unknown): event is LambdaEvent {
  return typeof event === 'object' && event !== null && 'requestContext' in event;
}

/**
 * Throws if an event that is no HTTP request holds an AdmissionReview: as itself, as text, or in a field like `body`.
 * It names no cluster, token or phase, and an empty answer would look like success.
 */
export function refuseBareReview(event: unknown): void {
  if (!/"AdmissionReview\\*"/.test(JSON.stringify(event))) return;

  throw new Error(
    'postern needs the event of a Lambda function URL (payload format 2.0), not a bare AdmissionReview. Put the review into `body` as text, set `rawPath` to /v1/clusters/<cluster>/<token>/validate or /mutate, and `requestContext.http.method` to POST: docs/deploy/aws.md#serverless-invoke-local',
  );
}

/** Answers a Lambda event with the app. The routes find `requestContext` and `arrivedAt` in Hono's `env`. */
export function respondToEvent(
  app: Pick<App, 'fetch'>,
  received: LambdaEvent,
  arrivedAt: number,
): Promise<APIGatewayProxyResult> {
  const event = withoutBasePath(received);
  const fetch: Fetch = (request) => app.fetch(request, { requestContext: event.requestContext, arrivedAt });

  // INVARIANT: only the route of reviews takes a POST.
  const isReview = 'rawPath' in event && event.requestContext.http?.method === 'POST';
  return isReview ? respondToReview(fetch, event) : respondThroughAdapter(fetch, event);
}

/** Builds a stand-in for a 200 `Response`, with only the members that this module reads. */
export function plainResponse(body: string, headers: Readonly<Record<string, string>>): Response {
  return { status: 200, headers: new Map(Object.entries(headers)), text: async () => body } as unknown as Response;
}

async function respondToReview(fetch: Fetch, event: HttpEvent): Promise<APIGatewayProxyResult> {
  const response = await fetch(plainRequest(event) as Request);
  return {
    statusCode: response.status,
    headers: Object.fromEntries(response.headers),
    body: await response.text(),
    isBase64Encoded: false,
  };
}

/** Builds a stand-in for the event's `Request`. Its `content-length` is the true one, which `readBody` relies on. */
function plainRequest({ rawPath, rawQueryString, headers, body, isBase64Encoded }: HttpEvent): ReviewHttpRequest {
  const bytes = Buffer.from(body ?? '', isBase64Encoded ? 'base64' : 'utf8');
  const values = new Map(Object.entries(headers ?? {}).map(([name, value]) => [name.toLowerCase(), value]));
  values.set('content-length', String(bytes.length));

  return {
    method: 'POST',
    url: `https://lambda${rawPath}?${rawQueryString}`,
    headers: { get: (name) => values.get(name.toLowerCase()) ?? null },
    text: async () => new TextDecoder().decode(bytes),
    get body() {
      return new Blob([bytes]).stream();
    },
  };
}

/**
 * Answers through Hono's adapter, but encodes a binary body here. The adapter would encode base64 byte by byte, which
 * takes a second for 4 MB.
 */
async function respondThroughAdapter(fetch: Fetch, event: LambdaEvent): Promise<APIGatewayProxyResult> {
  let base64: string | undefined;
  const fetchWithoutBytes: Fetch = async (request) => {
    const response = await asWholeResponse(await fetch(request));
    if (response.headers.get('content-type') !== 'application/octet-stream') return response;

    base64 = Buffer.from(await response.arrayBuffer()).toString('base64');
    return new Response(null, response);
  };

  const result = await handle({ fetch: fetchWithoutBytes } as Hono)(event);
  return base64 === undefined ? result : { ...result, body: base64, isBase64Encoded: true };
}

/** The adapter may read any member of a `Response`, so it must not get the stand-in of `plainResponse`. */
async function asWholeResponse(response: Response | Pick<Response, 'status' | 'headers' | 'text'>): Promise<Response> {
  if (response instanceof Response) return response;
  return new Response(await response.text(), { status: response.status, headers: [...response.headers] });
}

/** Requests to a registry with its authentication (Docker's token protocol, or Basic) and its redirects. */
import type { CompiledAttestor } from '#engine/policy';
import { stringAt } from '#engine/values';
import type { BoundedCache, SingleFlight } from '#runtime/facts';
import type { RegistryCredentials } from './credentials.ts';
import { ImageFailure, isLoginRefusal, statusFailure } from './failure.ts';
import { allowedUrl, registryOriginOf } from './hosts.ts';
import { type Bounds, jsonOf, type RegistryReply, type RegistryRequest, send } from './http.ts';
import { MAX_REDIRECTS } from './limits.ts';

/** What the requests for one image share. */
export interface Session extends Bounds {
  readonly attestor: CompiledAttestor;
  readonly credentials: RegistryCredentials;
  /** Values of `Authorization`, by repository. */
  readonly tokens: BoundedCache<string>;
  /** Whether a host's referrers had to be taken from the fallback tag. */
  readonly withoutApi: BoundedCache<boolean>;
  readonly once: SingleFlight;
  /** What this review has read by digest, so that its questions about one image share the requests. */
  readonly reads: Map<string, Promise<Uint8Array<ArrayBuffer> | undefined>>;
  /** What referrers have turned out to be (`evidence.ts`). They are named by digest, so that never changes. */
  readonly referrerNotes: BoundedCache<ReferrerNote>;
  /** How many signatures and attestations a recent search had before it, by digest, if they were more than a few. */
  readonly piles: BoundedCache<number>;
}

export interface ReferrerNote {
  /** The predicate type that its blob states. */
  readonly type?: string;
  /** The date on its manifest, in milliseconds since the epoch. */
  readonly filedAt?: number;
}

export interface ImageRepository {
  readonly host: string;
  /** Empty for the registry as a whole. */
  readonly repository: string;
}

/** A token that expires sooner gets a 401, and is replaced then. */
const TOKEN_MS = 240_000;
const REDIRECTS = [301, 302, 303, 307, 308];

/** The last response, whatever its status. Rejects with `ImageFailure`. */
export async function request(
  session: Session,
  place: ImageRepository,
  first: URL,
  sent: RegistryRequest,
): Promise<RegistryReply> {
  const { host, repository } = place;
  const key = `${host}/${repository} ${session.credentials.version?.() ?? 0}`;
  let authorization = session.tokens.get(key);
  let url = first;
  let isLoggedIn = false;
  for (let redirects = 0; redirects <= MAX_REDIRECTS; ) {
    const isOwn = url.origin === registryOriginOf(host);
    const headers = { ...sent.headers, ...(isOwn && authorization ? { authorization } : {}) };
    const reply = await send(url, { ...sent, headers }, session);
    if (REDIRECTS.includes(reply.status)) {
      url = allowedUrl(reply.headers.get('location') ?? '', url, host, 'redirectHosts', session.attestor);
      redirects++;
    } else if (reply.status === 401 && isOwn && !isLoggedIn) {
      authorization = await session.once(`login ${key} ${session.attestor.tokenHosts}`, () =>
        login(session, place, reply),
      );
      session.tokens.set(key, authorization, TOKEN_MS);
      isLoggedIn = true;
    } else {
      if (isOwn && isLoginRefusal(reply.status)) session.credentials.onRefused?.(host);
      return reply;
    }
  }
  throw new ImageFailure(`${host} redirects more than ${MAX_REDIRECTS} times`);
}

/** The value of `Authorization` that answers a 401. */
async function login(
  session: Session,
  { host, repository }: ImageRepository,
  { headers }: RegistryReply,
): Promise<string> {
  const challenge = headers.get('www-authenticate') ?? '';
  const secret = await session.credentials(host, session.signal);
  if (!/^bearer /i.test(challenge)) {
    if (secret === undefined) throw statusFailure(host, 401);
    return `Basic ${secret}`;
  }
  const field = (name: string): string => new RegExp(`[ ,]${name}="([^"]*)"`, 'i').exec(challenge)?.[1] ?? '';
  const url = allowedUrl(field('realm'), new URL(registryOriginOf(host)), host, 'tokenHosts', session.attestor);
  if (url.origin !== registryOriginOf(host) && session.credentials.usesIdentity?.(host))
    throw new ImageFailure(
      `${host} asks for its login at ${url.host}, which may not get a token of the cloud identity`,
    );
  if (field('service')) url.searchParams.set('service', field('service'));
  if (repository) url.searchParams.set('scope', `repository:${repository}:pull`);
  const sent = secret === undefined ? {} : { headers: { authorization: `Basic ${secret}` } };
  const { status, body } = await send(url, sent, session);
  if (isLoginRefusal(status)) session.credentials.onRefused?.(host);
  if (status !== 200) throw statusFailure(url.host, status);
  const answer = jsonOf(body);
  const token = stringAt(answer, 'token') || stringAt(answer, 'access_token');
  if (!/^[!-~]{1,16384}$/.test(token)) throw new ImageFailure(`${url.host} sent no token`);
  return `Bearer ${token}`;
}

/** Whether the function has logged in to a registry, or only reached it. Rejects with `ImageFailure`. */
export async function ping(session: Session, host: string): Promise<boolean> {
  const url = new URL('/v2/', registryOriginOf(host));
  const reply = await send(url, {}, session);
  if (reply.status !== 200 && reply.status !== 401) throw statusFailure(host, reply.status);
  if (reply.status === 200) return false;
  const issuesTokens = /^bearer /i.test(reply.headers.get('www-authenticate') ?? '');
  if (issuesTokens && (await session.credentials(host, session.signal)) === undefined) return false;
  const authorization = await login(session, { host, repository: '' }, reply);
  const status = issuesTokens ? 200 : (await send(url, { headers: { authorization } }, session)).status;
  if (status !== 200) throw statusFailure(host, status);
  return true;
}

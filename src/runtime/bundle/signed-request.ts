/**
 * Requests to the function's store routes: HTTP Message Signatures (RFC 9421) with Ed25519, and a `Content-Digest` (RFC 9530).
 *
 * ```
 * Signature-Input: postern=("@method" "@path" "content-digest" "if-match");created=1798761600;keyid="ed25519:…";alg="ed25519"
 * Signature: postern=:<base64>:
 * ```
 *
 * The host is not signed, because proxies change it.
 */
import { encodeBase64 } from '#engine/values';
import { toBytes } from './document.ts';
import { fromBase64 } from './encoding.ts';
import { isSignedBy, MAX_SIGNATURES_BYTES, type Signer } from './signing.ts';

/** The path of a store route is this, then `/<cluster>/<key>`. */
export const STORE_PATH = '/v1/store';
/** The header of each answer to a validly signed request. Without it, a proxy's could read as "no such object". */
export const ANSWER_HEADER = 'postern-store';
/** Keys of retired routings, separated by spaces, of which one may name the bundle that is asked for. */
export const RETIRED_HEADER = 'postern-retired';
/** The maximum number of keys in `RETIRED_HEADER`. */
export const MAX_RETIRED_KEYS = 8;
/** The largest document that the routes carry. Lambda takes 6 MB for a request and for an answer, in base64. */
export const MAX_ROUTED_DOCUMENT_BYTES = 4 * 1024 * 1024;
/** The largest body of a store route, in bytes: a document with its line of signatures. */
export const MAX_ROUTED_BYTES = MAX_ROUTED_DOCUMENT_BYTES + MAX_SIGNATURES_BYTES;

/** Each of these that a request has must be signed. */
const SIGNED_HEADERS = ['content-digest', 'if-match', 'if-none-match', RETIRED_HEADER];
const SIGNATURE_INPUT = /^([a-z][a-z0-9_-]*)=(\(((?:"[a-z@-]+" ?)+)\)(;.*))$/;

export interface SignedParts {
  readonly method: string;
  /** The URL's path, without anything in front of `STORE_PATH`. */
  readonly path: string;
  readonly headers: Pick<Headers, 'get'>;
}

export interface RequestSignature {
  readonly publicKey: string;
  /** When it was made by the signer's clock, in milliseconds since the epoch. */
  readonly createdAt: number;
}

/** The headers `Signature-Input` and `Signature` for a request. `now` is in milliseconds since the epoch. */
export async function signatureHeaders(
  request: SignedParts,
  signer: Signer,
  now: number,
): Promise<Readonly<Record<string, string>>> {
  const components = requiredComponents(request);
  const list = components.map((name) => `"${name}"`).join(' ');
  const parameters = `(${list});created=${Math.floor(now / 1000)};keyid="${signer.publicKey}";alg="ed25519"`;
  const signature = await signer.sign(signatureBase(request, components, parameters));
  return { 'signature-input': `postern=${parameters}`, signature: `postern=:${encodeBase64(signature)}:` };
}

/**
 * Verifies a request's signature. `undefined` unless one of `keys` has signed all that must be signed. The caller
 * checks the time, and the body against its digest.
 */
export async function verifyRequest(
  request: SignedParts,
  keys: readonly string[],
): Promise<RequestSignature | undefined> {
  const [, label, parameters = '', list = '', rest = ''] =
    SIGNATURE_INPUT.exec(request.headers.get('signature-input') ?? '') ?? [];
  const [, signedLabel, signature] =
    /^([a-z0-9_-]+)=:([A-Za-z0-9+/]{86}==):$/.exec(request.headers.get('signature') ?? '') ?? [];
  const [, created] = /;created=(\d{1,12})(?:;|$)/.exec(rest) ?? [];
  const [, publicKey = ''] = /;keyid="([^"]+)"/.exec(rest) ?? [];
  if (signature === undefined || label !== signedLabel || created === undefined || !keys.includes(publicKey))
    return undefined;
  const components = list.replaceAll('"', '').split(' ');
  const required = requiredComponents(request);
  if (components.toSorted().join() !== required.toSorted().join()) return undefined;
  const isValid = await isSignedBy(publicKey, fromBase64(signature), signatureBase(request, components, parameters));
  return isValid ? { publicKey, createdAt: Number(created) * 1000 } : undefined;
}

/** The value of `Content-Digest` for a body. */
export async function contentDigest(body: Uint8Array<ArrayBuffer>): Promise<string> {
  return `sha-256=:${encodeBase64(new Uint8Array(await crypto.subtle.digest('SHA-256', body)))}:`;
}

/** A store's etag as HTTP's entity tag. Stores differ in whether theirs have quotes, and Cloudflare drops an `ETag` without any. */
export function toEntityTag(etag: string): string {
  return `"${encodeBase64(toBytes(etag))}"`;
}

/** The reverse; `undefined` for anything else. A proxy that compresses an answer marks its tag as weak, with `W/`. */
export function fromEntityTag(tag: string | null): string | undefined {
  const [, base64] = /^(?:W\/)?"((?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}[A-Za-z0-9+/=]=)?)"$/.exec(tag ?? '') ?? [];
  return base64 === undefined ? undefined : new TextDecoder().decode(fromBase64(base64));
}

function requiredComponents({ headers }: SignedParts): readonly string[] {
  return ['@method', '@path', ...SIGNED_HEADERS.filter((name) => headers.get(name) !== null)];
}

/** RFC 9421, section 2.5. */
function signatureBase(
  { method, path, headers }: SignedParts,
  components: readonly string[],
  parameters: string,
): Uint8Array<ArrayBuffer> {
  const derived: Readonly<Record<string, string>> = { '@method': method, '@path': path };
  const lines = components.map((name) => `"${name}": ${derived[name] ?? headers.get(name)}`);
  return toBytes([...lines, `"@signature-params": ${parameters}`].join('\n'));
}

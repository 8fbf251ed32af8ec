/** Reads one repository (OCI Distribution 1.1). Every body that counts as evidence is hashed. All methods reject with `ImageFailure`. */

import { registriesOf } from '#engine/policy';
import { DAY_MS, HOUR_MS, isList, isObject, type JsonObject, objectsAt, valueAt } from '#engine/values';
import { digestOf } from '#runtime/bundle';
import { ImageFailure, isOutageStatus, statusFailure, Unavailable, UnlistedHost } from './failure.ts';
import { allowedUrl, registryOriginOf } from './hosts.ts';
import { jsonOf, type RegistryReply, type RegistryRequest } from './http.ts';
import { MAX_PAGES } from './limits.ts';
import { type ImageRepository, type ReferrerNote, request, type Session } from './login.ts';

export interface Registry {
  /** The digest of a tag; `undefined` when there is none. */
  resolve(tag: string): Promise<string | undefined>;
  /** The manifest of a tag; `undefined` when there is none. */
  tagged(tag: string): Promise<{ readonly digest: string; readonly manifest: JsonObject } | undefined>;
  /** Fetches a manifest or a blob. `undefined` when it was deleted. */
  content(kind: 'manifests' | 'blobs', digest: string): Promise<Uint8Array<ArrayBuffer> | undefined>;
  /** The beginning of a blob, which cannot be checked against its digest; `undefined` when it was deleted. */
  beginning(digest: string, bytes: number): Promise<Uint8Array | undefined>;
  /** All that refers to a manifest, from the referrers API or else from the fallback tag. */
  referrers(digest: string): Promise<Referrers>;
  /** What `note` was told of a referrer, also in an earlier review. These two make no request. */
  known(digest: string): ReferrerNote;
  note(digest: string, note: ReferrerNote): void;
}

export interface Referrers {
  readonly descriptors: readonly JsonObject[];
  /** Why there may be more. Set when the API failed in a way that does not tell whether the registry has one. */
  readonly gap?: string;
}

const DIGEST = /^sha256:[0-9a-f]{64}$/;
/** Registries without the referrers API answer 404 as they should, but also these others. */
const NO_API: readonly number[] = [400, 404, 405, 406, 501];

/** How long it is remembered that a registry has no referrers API. That changes only the order of requests, never a result. */
const WITHOUT_API_MS = HOUR_MS;

const REFERRER_NOTE_MS = DAY_MS;

const INDEX = 'application/vnd.oci.image.index.v1+json';
const MANIFESTS = [
  INDEX,
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.docker.distribution.manifest.v2+json',
].join(', ');

/** Opens a reader of one repository. Throws `ImageFailure` for a host that the attestor does not name. */
export function openRegistry(session: Session, place: ImageRepository): Registry {
  const { host, repository } = place;
  if (!registriesOf(session.attestor).includes(host)) throw new ImageFailure(`the attestor does not name ${host}`);
  const urlOf = (path: string): URL => new URL(`/v2/${repository}/${path}`, registryOriginOf(host));

  const read = async (
    kind: string,
    name: string,
    more?: RegistryRequest,
  ): Promise<Uint8Array<ArrayBuffer> | undefined> => {
    const headers = { accept: kind === 'blobs' ? '*/*' : MANIFESTS };
    const { status, body } = await request(session, place, urlOf(`${kind}/${name}`), { headers, ...more });
    if (status === 404) return undefined;
    if (status !== 200) throw statusFailure(host, status);
    return body;
  };

  const readOnce = (kind: string, digest: string, firstBytes?: number): ReturnType<typeof read> => {
    const key = `${host}/${repository}/${kind}/${digest} ${firstBytes}`;
    const reading = session.reads.get(key) ?? read(kind, digest, firstBytes === undefined ? {} : { firstBytes });
    session.reads.set(key, reading);
    return reading;
  };

  const checked = (digest: string): string => {
    if (!DIGEST.test(digest)) throw new ImageFailure(`${host} sent an invalid digest`);
    return digest;
  };

  const tagged: Registry['tagged'] = async (tag) => {
    const body = await read('manifests', tag);
    if (!body) return undefined;
    const manifest = jsonOf(body);
    if (!isObject(manifest) || manifest['schemaVersion'] !== 2)
      throw new ImageFailure(`${host} sent something that is not a manifest`);
    return { digest: await ociDigestOf(body), manifest };
  };

  const fallbackTag = async (digest: string): Promise<readonly JsonObject[]> =>
    objectsAt((await tagged(digest.replace(':', '-')))?.manifest, 'manifests');

  /** Asks the referrers API. If the result has no `descriptors`, the caller must read the fallback tag. */
  const listed = async (digest: string): Promise<Partial<Referrers>> => {
    let url = urlOf(`referrers/${digest}`);
    const pages: (readonly JsonObject[])[] = [];
    while (pages.length < MAX_PAGES) {
      const reply = await request(session, place, url, { headers: { accept: INDEX } }).catch((error: unknown) => {
        if (pages.length > 0 || !(error instanceof UnlistedHost)) throw error;
        return error;
      });
      // GHCR has no such API, and redirects the request to github.com.
      if (reply instanceof UnlistedHost) return host === 'ghcr.io' ? {} : { gap: reply.message };
      const index = reply.status === 200 ? jsonOf(reply.body) : null;
      if (!isObject(index) || !isList(index['manifests'])) {
        if (pages.length === 0 && lacksApi(reply)) return {};
        const failure = listFailure(host, reply.status);
        if (pages.length > 0 || failure instanceof Unavailable) throw failure;
        return { gap: failure.message };
      }
      pages.push(objectsAt(index, 'manifests'));
      const next = /<([^<>]+)>;\s*rel="?next/.exec(reply.headers.get('link') ?? '')?.[1];
      if (next === undefined) return { descriptors: pages.flat() };
      url = allowedUrl(next, url, host, 'redirectHosts', session.attestor);
    }
    throw new ImageFailure(`it has more than ${MAX_PAGES} pages of referrers`);
  };

  const noteKey = (digest: string): string => `${host}/${repository}@${digest}`;
  const known: Registry['known'] = (digest) => session.referrerNotes.get(noteKey(digest)) ?? {};

  return {
    tagged,
    known,
    note: (digest, note) => session.referrerNotes.set(noteKey(digest), { ...known(digest), ...note }, REFERRER_NOTE_MS),
    // Docker Hub counts each GET of a manifest as a pull, but no HEAD. The header needs no proof: what is verified and pinned is this digest.
    async resolve(tag) {
      const sent = { method: 'HEAD', headers: { accept: MANIFESTS } } as const;
      const { status, headers } = await request(session, place, urlOf(`manifests/${tag}`), sent);
      const digest = headers.get('docker-content-digest') ?? '';
      if (status === 200 && DIGEST.test(digest)) return digest;
      if (status === 404) return undefined;
      if (isOutageStatus(status) && status !== 501) throw statusFailure(host, status);
      // The header is optional, and a proxy or a signed URL may refuse the method.
      return (await tagged(tag))?.digest;
    },
    async content(kind, digest) {
      const body = await readOnce(kind, checked(digest));
      if (body && (await ociDigestOf(body)) !== digest)
        throw new ImageFailure(`${host} sent content that does not have its digest`);
      return body;
    },
    beginning: async (digest, firstBytes) => readOnce('blobs', checked(digest), firstBytes),
    async referrers(digest) {
      // For a registry that lacked the API the last time, both requests go out at once, which saves a round trip.
      const early = session.withoutApi.get(host) ? fallbackTag(digest) : undefined;
      early?.catch(() => undefined);
      const found = await listed(digest);
      session.withoutApi.set(host, !found.descriptors, WITHOUT_API_MS);
      return { ...found, descriptors: found.descriptors ?? (await (early ?? fallbackTag(digest))) };
    },
  };
}

/** Whether an answer that is no list says that there is nothing to list. Some registries send a web page, and some `"manifests": null`. */
function lacksApi({ status, headers, body }: RegistryReply): boolean {
  if (status !== 200) return NO_API.includes(status);
  return /^text\/html/i.test(headers.get('content-type') ?? '') || valueAt(jsonOf(body), 'schemaVersion') === 2;
}

function listFailure(host: string, status: number): ImageFailure {
  return status === 200 ? new ImageFailure(`${host} sent a damaged list of referrers`) : statusFailure(host, status);
}

async function ociDigestOf(body: Uint8Array<ArrayBuffer>): Promise<string> {
  return (await digestOf(body)).replace('-', ':');
}

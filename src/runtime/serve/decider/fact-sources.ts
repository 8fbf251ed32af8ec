/**
 * The two ways in which a decider gets a cluster's facts, such as namespaces and params: by decoding a stored snapshot
 * (`decodeSnapshot`), or live from the cluster's API (`liveSources`). A `FactsReference` says which one a review uses.
 */

import { isObject, type Json, objectAt, parseJson, stringAt, valueAt } from '#engine/values';
import { BundleError, gunzipText, gunzipTextInChunks, type LiveFacts, unseal } from '#runtime/bundle';
import {
  type CallApi,
  createLiveCache,
  createPieceParser,
  FactError,
  type FactSource,
  isChangesDocument,
  type LiveCache,
  liveSource,
  readChanges,
  readSnapshot,
  type Snapshot,
  type SnapshotChanges,
  TOO_LARGE_MESSAGE,
  withCircuitBreaker,
} from '#runtime/facts';

/**
 * Names the facts for a review, and says how fresh they are. `clusters/read-facts.ts` makes it. It must be plain data,
 * because it goes to a decider with each task. The snapshots themselves stay in the decider's cache, under these ids.
 */
export interface FactsReference {
  /** The id of a snapshot that was loaded. If there is none, `failure` may say why. */
  readonly id?: string;
  /** Set if that is a document of changes: the id of its base, which was loaded too. */
  readonly baseId?: string;
  /** The sources of which an earlier snapshot has a newer state than this one. */
  readonly kept?: readonly KeptSource[];
  /** The snapshot is a copy from the day of the deployment, so it is not the last state of any source. */
  readonly isFromReserve?: true;
  /** Names the stored snapshot in the log. */
  readonly etag?: string;
  /** When this instance first read it. All times are in milliseconds since the epoch. */
  readonly readAt?: number;
  /** When the last read or listing began that found it in the store. */
  readonly seenInStoreAt?: number;
  /** The snapshot that the store has instead, if that is dated earlier. It is not downloaded again. */
  readonly refused?: { readonly etag: string; readonly time: number };
  /** Why the last read of the store failed. An earlier snapshot can still be in use. */
  readonly failure?: string;
  /** Set when the failure is that the newest snapshot exceeds a size limit. */
  readonly isTooLarge?: true;
  /** A source that was confirmed longer ago counts as old (`old-facts.ts`). Absent without a limit. */
  readonly maxAgeSeconds?: number;
  /** Instead of a snapshot: the API of the cluster. */
  readonly live?: LiveFacts;
}

/** One source, such as the namespaces, that is answered from an earlier snapshot (`clusters/newer-facts.ts`). */
export interface KeptSource extends Pick<FactsReference, 'id' | 'baseId'> {
  readonly name: string;
  /** When the API server last confirmed that state, in milliseconds since the epoch. */
  readonly confirmedAt: number;
}

/** Returns the ids of all snapshots and bases that a review with these facts can need. */
export function snapshotIdsOf(facts: FactsReference | undefined): readonly string[] {
  const snapshots = facts ? [...(facts.kept ?? []), facts] : [];
  return snapshots.flatMap(({ baseId, id }) => [baseId, id]).filter((id) => id !== undefined);
}

/** Opens a client for a cluster's API server. `node/cluster-api.ts` implements it. */
export type ConnectApi = (facts: LiveFacts) => CallApi;

/** No snapshot of facts is read that unpacks to more bytes than this. */
const MAX_FACTS_BYTES = 64 * 1024 * 1024;

/** Unpacks and parses a stored document of at most `maxBytes`. */
type ParseStored = (bytes: Uint8Array<ArrayBuffer>, maxBytes: number) => Promise<Json>;

/** Unpacks the whole text, and then parses it. */
export const parseAtOnce: ParseStored = async (bytes, maxBytes) => parseJson(await gunzipText(bytes, maxBytes));

/** Parses while it unpacks. That is a little slower than `parseAtOnce`, and never holds the whole text. */
export const parseInPieces: ParseStored = async (bytes, maxBytes) => {
  const parser = createPieceParser();
  await gunzipTextInChunks(bytes, maxBytes, parser.write);
  return parser.end();
};

/**
 * Decodes a stored snapshot, or its changes. Without the right key, nothing is known of its Secrets. Rejects with
 * `FactError` or `BundleError`.
 */
export async function decodeSnapshot(
  bytes: Uint8Array<ArrayBuffer>,
  unsealingKey = '',
  parse: ParseStored = parseAtOnce,
): Promise<Snapshot | SnapshotChanges> {
  const document = await parse(bytes, MAX_FACTS_BYTES);
  if (valueAt(document, 'isTooLarge') === true) throw new BundleError('too-large', TOO_LARGE_MESSAGE);
  if (isChangesDocument(document)) return readChanges(document);

  // Secrets are sealed. Without the key, the other facts still count.
  const sealed = stringAt(document, 'secrets');
  const secrets = sealed === '' ? undefined : await unseal(unsealingKey, sealed).then(parseJson, () => undefined);
  const snapshot = readSnapshot(secrets ? withSecretParams(document, secrets) : document);

  if (snapshot.time === undefined) throw new FactError('unavailable', "the cluster's snapshot has no `time` field");

  // A writer has no key. It gets the sealed text, to store that again if it cannot list the Secrets.
  const staysSealed = sealed !== '' && !secrets;
  return staysSealed ? { ...snapshot, sealedSecrets: sealed } : snapshot;
}

function withSecretParams(document: Json, secrets: Json): Json {
  if (!isObject(document)) return document;
  return { ...document, params: { ...objectAt(document, 'params'), 'v1/Secret': secrets } };
}

export interface LiveWatchers {
  /** Called before each request to the API. */
  readonly onWait?: (() => void) | undefined;
  /** Gets the size of each part of a response, in bytes. */
  readonly onData?: (bytes: number) => void;
}

/** Makes one review's source of facts from a cluster's API. `deadline` is in milliseconds since the epoch. */
export type LiveSources = (cluster: string, facts: LiveFacts, deadline: number, watchers: LiveWatchers) => FactSource;

/**
 * Creates the live sources. A cluster's reviews share one connection and one cache of what its API said lately. Both
 * are replaced when its server, certificate or token changes.
 */
export function liveSources(connectApi: ConnectApi, now: () => number): LiveSources {
  const apis = new Map<string, { readonly key: string; readonly call: CallApi; readonly cache: LiveCache }>();

  return (cluster, facts, deadline, watchers) => {
    const known = apis.get(cluster);
    const key = `${facts.server} ${facts.certificate} ${facts.token}`;
    const api =
      known?.key === key
        ? known
        : { key, call: withCircuitBreaker(connectApi(facts), now), cache: createLiveCache(now) };
    apis.set(cluster, api);

    const call: CallApi = (request) => {
      watchers.onWait?.();
      const onData = (bytes: number): void => {
        request.onData?.(bytes);
        watchers.onData?.(bytes);
      };
      return api.call({ ...request, onData });
    };
    return liveSource(call, api.cache, now, deadline);
  };
}

/** Where a decider gets the facts of a cluster: from a snapshot that it holds, or from the cluster's API. */

import { type Facts, type Needs, NO_FACTS } from '#engine/policy';
import { isObject, objectAt, parseJson, stringAt, valueAt } from '#engine/values';
import { BundleError, gunzipText, type LiveFacts, unseal } from '#runtime/bundle';
import {
  answerFrom,
  atHandIn,
  type CallApi,
  createLiveCache,
  FactError,
  type FactSource,
  isSecret,
  type LiveCache,
  liveSource,
  readSnapshot,
  type Snapshot,
  TOO_LARGE_MESSAGE,
} from '#runtime/facts';

export interface FactsReference {
  /** Id of a snapshot that was loaded; or why there is none. */
  readonly id?: string;
  readonly failure?: string;
  /** Set when the failure is that the newest snapshot exceeds a size limit. */
  readonly isTooLarge?: true;
  readonly maxAgeSeconds?: number;
  /** Instead of a snapshot: the API of the cluster. */
  readonly live?: LiveFacts;
}

export type ConnectApi = (facts: LiveFacts) => CallApi;

/** No snapshot of facts is read that unpacks to more bytes than this. */
const MAX_FACTS_BYTES = 64 * 1024 * 1024;

/** A param can follow its namespace by a moment, as in `helm install --create-namespace`. For so long it is waited for. */
const YOUNG_NAMESPACE_MS = 4_000;

/**
 * A snapshot lacked a fact. `expected`: the next one will probably have it. `possible`: the store may have a newer one already.
 * `evicted`: the snapshot is no longer in memory. `behind`: a look-up was answered from a snapshot that is older than the review.
 */
export type Miss = 'expected' | 'possible' | 'evicted' | 'behind';

/** Decodes a stored snapshot. Without the right key, nothing is known of its Secrets. Rejects with `FactError` or `BundleError`. */
export async function decodeSnapshot(
  bytes: Uint8Array<ArrayBuffer>,
  unsealingKey = '',
  unpack: typeof gunzipText = gunzipText,
): Promise<Snapshot> {
  const document = parseJson(await unpack(bytes, MAX_FACTS_BYTES));
  if (valueAt(document, 'isTooLarge') === true) throw new BundleError('too-large', TOO_LARGE_MESSAGE);
  const sealed = stringAt(document, 'secrets');
  const secrets = sealed === '' ? undefined : await unseal(unsealingKey, sealed).then(parseJson, () => undefined);
  const snapshot = readSnapshot(
    secrets && isObject(document)
      ? { ...document, params: { ...objectAt(document, 'params'), 'v1/Secret': secrets } }
      : document,
  );
  if (snapshot.time === undefined) throw new FactError('unavailable', 'they do not say their `time`');
  return snapshot;
}

export interface LiveWatchers {
  /** Called before each request to the API. */
  readonly onWait?: (() => void) | undefined;
  /** Gets the size of each part of a response, in bytes. */
  readonly onData?: (bytes: number) => void;
}

/** Makes the source of one review from the API of a cluster. */
export type LiveSources = (cluster: string, facts: LiveFacts, deadline: number, watchers: LiveWatchers) => FactSource;

/** Each cluster has one connection, and one cache of what its API said lately. */
export function liveSources(connectApi: ConnectApi, now: () => number): LiveSources {
  const apis = new Map<string, { readonly token: string; readonly call: CallApi; readonly cache: LiveCache }>();
  return (cluster, facts, deadline, watchers) => {
    const known = apis.get(cluster);
    const api =
      known?.token === facts.token
        ? known
        : { token: facts.token, call: connectApi(facts), cache: createLiveCache(now) };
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

/** The source that answers from a snapshot, as long as it is young enough. `since` is when the review came. */
export function snapshotSource(
  { id, failure, isTooLarge, maxAgeSeconds, live }: FactsReference,
  snapshot: Snapshot | undefined,
  now: () => number,
  onMiss: (miss: Miss) => void,
  since: number = now(),
): FactSource {
  const age = snapshot?.time === undefined ? Number.POSITIVE_INFINITY : (now() - snapshot.time) / 1000;
  const isFresh = maxAgeSeconds === undefined || age <= maxAgeSeconds;
  return {
    atHand: (namespace) => (snapshot && isFresh ? atHandIn(snapshot, namespace) : NO_FACTS),
    async answer(needs) {
      if (live)
        throw new FactError(
          'unavailable',
          'the function cannot ask the API of the cluster: it has no POSTERN_UNSEALING_KEY. On Cloudflare Workers, send a snapshot',
        );
      if (snapshot && isFresh) {
        const facts = answerOrMiss(snapshot, needs, now(), onMiss);
        if ((snapshot.time ?? 0) < since) reportLookups(needs, facts, onMiss);
        return facts;
      }
      if (!snapshot && id !== undefined) {
        onMiss('evicted');
        throw new FactError('unavailable', failure ?? "the cluster's facts were evicted from memory");
      }
      onMiss('possible');
      if (isTooLarge) throw new FactError('too-large', failure ?? '');
      if (!snapshot) throw new FactError('unavailable', failure ?? "the store has no snapshot of the cluster's facts");
      throw new FactError('stale', `the cluster's facts are older than the ${maxAgeSeconds} seconds allowed`);
    },
  };
}

/** The source that has no facts, because the sender has withdrawn its snapshot for this `failure`. */
export function withdrawnSource(failure: string, now: () => number, onMiss: (miss: Miss) => void): FactSource {
  return snapshotSource({ failure: `the cluster's sender cannot renew its facts: ${failure}` }, undefined, now, onMiss);
}

function reportLookups({ objects = [] }: Needs, facts: Facts, onMiss: (miss: Miss) => void): void {
  for (const { key, verb } of objects)
    onMiss(verb === 'get' && facts.objects?.get(key)?.kind === 'absent' ? 'expected' : 'behind');
}

function answerOrMiss(snapshot: Snapshot, needs: Needs, time: number, onMiss: (miss: Miss) => void): Facts {
  const createdAt = (namespace = ''): number | undefined => snapshot.created?.get(namespace);
  try {
    const facts = answerFrom(snapshot, needs);
    for (const { key, namespace } of needs.params) {
      if (facts.params.get(key)?.kind !== 'absent') continue;
      onMiss(time - (createdAt(namespace) ?? 0) < YOUNG_NAMESPACE_MS ? 'expected' : 'possible');
    }
    return facts;
  } catch (error) {
    const asked = [...needs.namespaces, ...needs.params.flatMap(({ namespace }) => namespace ?? [])];
    const hasNewNamespace = snapshot.created?.size && asked.some((namespace) => createdAt(namespace) === undefined);
    onMiss(hasNewNamespace ? 'expected' : 'possible');
    if (!needs.params.some(isSecret) || snapshot.params.has('v1/Secret')) throw error;
    throw new FactError(
      'not-covered',
      'Secrets as params need `--secret-params` for the cluster, and POSTERN_UNSEALING_KEY for the function',
    );
  }
}

/**
 * Live facts: a `FactSource` that reads from the cluster's API during a review. The alternative is a snapshot
 * (`snapshot.ts`). Namespaces, params and access answers are cached for `CACHE_MS`. Look-ups are not
 * (`live-lookups.ts`).
 */

import { parseSelector, selectorText } from '#engine/kubernetes';
import {
  type AccessAnswer,
  type AccessNeed,
  type AccessResource,
  type Fact,
  type Facts,
  type Needs,
  NO_FACTS,
  type ParamNeed,
} from '#engine/policy';
import { type Json, type JsonObject, objectsAt, stringAt, stringifyJson, timeSince, valueAt } from '#engine/values';
import {
  type Ask,
  askWithin,
  type CallApi,
  collectionPath,
  getList,
  getObject,
  NoSuchPath,
  parseBody,
  refused,
} from './api-client.ts';
import { type BoundedCache, createBoundedCache } from './cache.ts';
import { FactError, type FactSource, unknownFact } from './fact-source.ts';
import { lookUpAll } from './live-lookups.ts';
import { unservedKind } from './presence.ts';

/** The recent facts of one cluster, which its reviews share. Never share one between clusters: no key names them. */
export type LiveCache = BoundedCache<Fact<unknown>>;

const CACHE_BYTES = 32_000_000;
/** How long an answer is used. The API server itself follows changes with a delay of this order. */
const CACHE_MS = 5_000;
/** A timer can fire a little before the clock has reached its time. */
const TIMER_SLACK_MS = 10;

type CachedKind = 'namespace' | 'param' | 'access';

function cacheKey(kind: CachedKind, key: string): string {
  return `${kind} ${key}`;
}

export function createLiveCache(now: () => number): LiveCache {
  return createBoundedCache(CACHE_BYTES, now);
}

/**
 * Creates the fact source for one request. It asks for all that a round needs in parallel, until `deadline`, which is a
 * time of the clock `now`. Namespaces, params and access answers go through `cache`, and look-ups do not.
 */
export function liveSource(callApi: CallApi, cache: LiveCache, now: () => number, deadline: number): FactSource {
  const ask = askWithin(callApi, () => deadline - now());

  /** Returns a cached fact, or reads and caches it. Its lifetime counts from when it was asked for. */
  const cached = async <T>(key: string, read: (ask: Ask) => Promise<Fact<T>>): Promise<Fact<T>> => {
    const cachedFact = cache.get(key);
    // INVARIANT: a key begins with the kind of the fact, so the type is the same.
    if (cachedFact) return cachedFact as Fact<T>;

    const asked = now();
    let bytes = 0;
    const fact = await read(async (call) => {
      const reply = await ask(call);
      // Estimate the fact's memory, for the cache's limit.
      bytes += 2 * reply.text.length;
      return reply;
    });
    cache.set(key, fact, CACHE_MS - timeSince(asked, now()), bytes);
    return fact;
  };

  /** Answers needs of one `kind` through the cache, by their keys. A `FactError` becomes an unknown fact. */
  const answerAll = async <Need, T>(
    needs: readonly Need[],
    keyOf: (need: Need) => string,
    read: (ask: Ask, need: Need) => Promise<Fact<T>>,
    kind: CachedKind,
  ): Promise<ReadonlyMap<string, Fact<T>>> => {
    const entries = needs.map(async (need) => {
      const fact = await cached(cacheKey(kind, keyOf(need)), (counted) => read(counted, need)).catch(unknownFact);
      return [keyOf(need), fact] as const;
    });
    return new Map(await Promise.all(entries));
  };

  return {
    atHand: (namespace) => {
      if (namespace === undefined) return NO_FACTS;

      const fact = cache.get(cacheKey('namespace', namespace)) as Fact<JsonObject> | undefined;
      return fact ? { ...NO_FACTS, namespaces: new Map([[namespace, fact]]) } : NO_FACTS;
    },
    async answer(needs: Needs): Promise<Facts> {
      const [namespaces, params, access, objects] = await Promise.all([
        answerAll(needs.namespaces, String, getNamespace, 'namespace'),
        answerAll(needs.params, ({ key }) => key, getParams, 'param'),
        answerAll(needs.access, ({ key }) => key, reviewAccess, 'access'),
        lookUpAll(ask, needs.objects ?? [], () => now() + TIMER_SLACK_MS >= deadline),
      ]);

      // Reject only if all facts are unknown: one call that fails must not take the facts of other bindings with it. A
      // fact that is too large or untrusted is no outage, so it does not count here.
      const all = [...namespaces.values(), ...params.values(), ...access.values(), ...objects.values()];
      const failed = all.flatMap((fact) =>
        fact.kind === 'unknown' && !fact.isExcessive && !fact.isUntrusted ? [fact] : [],
      );
      if (failed[0] && failed.length === all.length) throw new FactError('unavailable', failed[0].message);
      return { namespaces, params, access, ...(needs.objects && { objects }) };
    },
  };
}

async function getNamespace(ask: Ask, name: string): Promise<Fact<JsonObject>> {
  const object = await getObject(ask, `/api/v1/namespaces/${encodeURIComponent(name)}`, 'Namespace');
  return object ? { kind: 'found', value: object } : { kind: 'absent' };
}

/** Reads the params of a need. If the cluster does not serve their kind, the fact is an error of configuration. */
async function getParams(ask: Ask, need: ParamNeed): Promise<Fact<readonly JsonObject[]>> {
  try {
    return await getServedParams(ask, need);
  } catch (error) {
    if (!(error instanceof NoSuchPath) || need.apiVersion === 'v1') throw error;

    // A proxy before the API server can answer 404 too, but not with the list of API groups.
    await getList(ask, '/apis', 'groups').catch(() => Promise.reject(error));
    return unservedKind(need);
  }
}

/** Gets a param by its name, or lists those that its selector matches. */
async function getServedParams(ask: Ask, need: ParamNeed): Promise<Fact<readonly JsonObject[]>> {
  const { apiVersion, kind, name, selector } = need;
  const all = collectionPath(need);
  if (name !== undefined) {
    const object = await getObject(ask, `${all}/${encodeURIComponent(name)}`, kind);
    return object ? { kind: 'found', value: [object] } : { kind: 'absent' };
  }

  const parsed = parseSelector(selector ?? {});
  if ('error' in parsed) return { kind: 'error', message: parsed.error };
  const list = await getList(ask, `${all}?labelSelector=${encodeURIComponent(selectorText(parsed))}`);
  const found = objectsAt(list, 'items');
  // The items of a list do not say what they are.
  return found.length === 0
    ? { kind: 'absent' }
    : { kind: 'found', value: found.map((item) => ({ apiVersion, kind, ...item })) };
}

/** Asks the cluster's authorizers by creating a SubjectAccessReview. Rejects with `FactError`. */
async function reviewAccess(ask: Ask, { user, verb, path, resource }: AccessNeed): Promise<Fact<AccessAnswer>> {
  const { username, ...userAttributes } = user;
  const body = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SubjectAccessReview',
    spec: {
      ...userAttributes,
      user: username,
      ...(resource ? { resourceAttributes: attributesOf(verb, resource) } : { nonResourceAttributes: { path, verb } }),
    },
  };
  const { status, text } = await ask({
    path: '/apis/authorization.k8s.io/v1/subjectaccessreviews',
    body: stringifyJson(body),
  });
  if (status !== 201) throw refused(status, 'create subjectaccessreviews');

  const result = valueAt(parseBody(text), 'status');
  if (typeof valueAt(result, 'allowed') !== 'boolean')
    throw new FactError('unavailable', 'the answer of the cluster to an access review has no decision');

  const reason = stringAt(result, 'reason');
  const error = stringAt(result, 'evaluationError');
  return { kind: 'found', value: { decision: accessDecision(result), reason, ...(error === '' ? {} : { error }) } };
}

/** Reads the decision from the `status` of a SubjectAccessReview. */
function accessDecision(status: Json | undefined): AccessAnswer['decision'] {
  if (valueAt(status, 'allowed') === true) return 'Allow';
  return valueAt(status, 'denied') === true ? 'Deny' : 'NoOpinion';
}

/** Builds the `resourceAttributes` of a SubjectAccessReview. */
function attributesOf(verb: string, { fieldSelector, labelSelector, ...resource }: AccessResource): object {
  return {
    verb,
    ...resource,
    ...(fieldSelector === undefined ? {} : { fieldSelector: { rawSelector: fieldSelector } }),
    ...(labelSelector === undefined ? {} : { labelSelector: { rawSelector: labelSelector } }),
  };
}

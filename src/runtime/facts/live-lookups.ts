/**
 * Answers look-ups from a cluster's API, for `live.ts`. A look-up is a policy's read of other objects, as with
 * `resource.Get` or `resource.List`. They are never cached: a review must find what was created just before it.
 */
import type { Fact, ObjectNeed } from '#engine/policy';
import { type JsonObject, objectsAt, stringAt } from '#engine/values';
import { type Ask, collectionPath, getList, getObject, NoSuchPath, ReplyTooLong, versionPath } from './api-client.ts';
import { FactError, unknownFact } from './fact-source.ts';
import { projection, tooLarge } from './projection.ts';
import { objectsWhere } from './value-index.ts';

type LookupFact = Fact<readonly JsonObject[]>;

/**
 * Objects in one page. `usual` is kubectl's page size. `ofLargeObjects` is used once a page was too long: it fits even
 * if each object has the 1.5 MiB that etcd allows.
 */
const PAGE_SIZES = { usual: 500, ofLargeObjects: 10 };

/**
 * A listing that has delivered this many bytes when time runs out counts as too large, not as an outage. Otherwise a
 * user could create objects until every listing is too slow, and a webhook that fails open would admit everything.
 */
export const LONG_LISTING_BYTES = 2 ** 20;

/**
 * Returns a key that is equal for the look-ups which one listing answers together. The API cannot select by value, so
 * such look-ups differ only in `where`.
 */
export function listingKey({ key: _, where: __, ...listing }: ObjectNeed): string {
  return JSON.stringify(listing);
}

/**
 * Answers the look-ups in parallel, and returns each fact by its need's key. A `FactError` becomes an unknown fact.
 * `isLate` says whether the deadline has come.
 */
export async function lookUpAll(
  ask: Ask,
  needs: readonly ObjectNeed[],
  isLate: () => boolean,
): Promise<ReadonlyMap<string, LookupFact>> {
  const groups = new Map<string, readonly [ObjectNeed, ...ObjectNeed[]]>();
  for (const need of needs) groups.set(listingKey(need), [need, ...(groups.get(listingKey(need)) ?? [])]);

  // Read once for each group. If that fails, all of its needs get the same fact.
  const answers = [...groups.values()].map(async (group) => {
    const [first] = group;
    const reading = first.verb === 'get' ? getByName(ask, first) : listFor(ask, first, group, isLate);
    return reading.catch(async (error: unknown) => {
      const explaining = error instanceof NoSuchPath ? absentIfUnserved(ask, first, error) : Promise.reject(error);
      const fact = await explaining.catch(unknownFact);
      return group.map(({ key }) => [key, fact] as const);
    });
  });
  return new Map((await Promise.all(answers)).flat());
}

type Answers = readonly (readonly [key: string, fact: LookupFact])[];

/** Gets the object that a need names, cut down to the fields that policies read. */
async function getByName(ask: Ask, need: ObjectNeed): Promise<Answers> {
  const object = await getObject(ask, `${collectionPath(need)}/${encodeURIComponent(need.name ?? '')}`, need.kind);
  return [[need.key, object ? { kind: 'found', value: [projection(need)(object)] } : { kind: 'absent' }]];
}

/**
 * Lists once for all `needs`. Each keeps only its own objects, so one that exceeds a limit does not fail the others.
 */
async function listFor(
  ask: Ask,
  listing: ObjectNeed,
  needs: readonly ObjectNeed[],
  isLate: () => boolean,
): Promise<Answers> {
  /** The needs that are still within their limits, each with its objects so far. */
  const collecting = new Map(needs.map((need) => [need, { project: projection(need), value: [] as JsonObject[] }]));
  const failed: Answers[number][] = [];

  for await (const items of pagesOf(ask, listing, isLate)) {
    for (const [need, { project, value }] of collecting) {
      try {
        for (const item of need.where ? objectsWhere(items, need.where) : items) value.push(project(item));
      } catch (error) {
        failed.push([need.key, unknownFact(error)]);
        collecting.delete(need);
      }
    }
    if (collecting.size === 0) break;
  }

  const found: Answers = [...collecting].map(([{ key }, { value }]) => [key, { kind: 'found', value }]);
  return [...failed, ...found];
}

/** Yields the objects of a listing page by page. After a page that is too long, it goes on with small pages. */
async function* pagesOf(ask: Ask, need: ObjectNeed, isLate: () => boolean): AsyncGenerator<readonly JsonObject[]> {
  const { labelSelector } = need;
  let received = 0;
  const onData = (bytes: number): void => {
    received += bytes;
  };

  let limit = PAGE_SIZES.usual;
  const pageAfter = async (token: string): Promise<JsonObject> => {
    const query = new URLSearchParams({
      limit: String(limit),
      ...(labelSelector && { labelSelector }),
      ...(token && { continue: token }),
    });
    try {
      return await getList((call) => ask({ ...call, onData }), `${collectionPath(need)}?${query}`);
    } catch (error) {
      if (isLate() && received >= LONG_LISTING_BYTES) throw tooSlow(need);
      const isTooLong = error instanceof FactError && error.cause instanceof ReplyTooLong;
      if (!isTooLong || limit === PAGE_SIZES.ofLargeObjects) throw error;
      limit = PAGE_SIZES.ofLargeObjects;
      return pageAfter(token);
    }
  };

  let token = '';
  do {
    const page = await pageAfter(token);
    yield objectsAt(page, 'items');
    token = stringAt(page, 'metadata', 'continue');
  } while (token !== '');
}

/** The error for a listing that is still under way at the deadline, after `LONG_LISTING_BYTES`. */
export function tooSlow(need: ObjectNeed): FactError {
  return tooLarge(need, 'it cannot be read within the timeout of the webhook');
}

/**
 * Decides what a 404 for a whole resource means. If discovery confirms that the cluster serves it in no version, no
 * such object can exist, and the fact is absent. In every other case objects may exist that the function cannot see,
 * and this rejects with `FactError`.
 */
async function absentIfUnserved(
  ask: Ask,
  { apiVersion, resource }: ObjectNeed,
  notFound: NoSuchPath,
): Promise<LookupFact> {
  const served = await versionsServing(ask, apiVersion, resource).catch((error: unknown) => {
    throw error instanceof FactError ? notFound : error;
  });
  if (served.length === 0) return { kind: 'absent' };
  if (served.includes(apiVersion)) throw notFound;
  throw new FactError('not-covered', `the cluster serves ${resource} in ${served.join(' and ')}, not in ${apiVersion}`);
}

/**
 * Asks discovery which versions of `apiVersion`'s group have the resource. For the core group it assumes `apiVersion`
 * without asking. k8s: every authenticated user may read discovery.
 */
async function versionsServing(ask: Ask, apiVersion: string, resource: string): Promise<readonly string[]> {
  if (!apiVersion.includes('/')) return [apiVersion];

  const group = objectsAt(await getList(ask, '/apis', 'groups'), 'groups').find((apiGroup) =>
    apiVersion.startsWith(`${stringAt(apiGroup, 'name')}/`),
  );

  const versions = objectsAt(group, 'versions').map(async (entry) => {
    const version = stringAt(entry, 'groupVersion');
    const resources = objectsAt(await getList(ask, versionPath(version), 'resources'), 'resources');
    return resources.some((row) => stringAt(row, 'name') === resource) ? [version] : [];
  });
  return (await Promise.all(versions)).flat();
}

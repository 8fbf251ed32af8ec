/**
 * Stores a cluster's inventory: its workloads and what the policies read, without their private values.
 *
 * It runs after each audit. `--impact` reads the result in place of the cluster
 * (`fleet/operations/audit/inventory-reader.ts`), possibly with another release. The document has `facts`, with a list
 * for each query that the policies need, and `resources`, with the objects to judge. The objects leave the cluster, so
 * each must pass `redactedFacts` or `redactedObjects`.
 */
import { setImmediate } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { objectsInCluster, PLUGIN_RESOURCES, refuseMissingInventoryField, storedRules } from '#authoring/check';
import { couldMatch, WORKLOAD_RESOURCES } from '#authoring/simulate';
import type { DiscoveredResource, Query } from '#cluster-client';
import type { Provider } from '#compiler/webhook';
import { InputError } from '#engine/diagnostics';
import { groupResourceText, type NamedRule } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { type JsonObject, stringifyJson } from '#engine/values';
import { type AuditReader, auditScope, type Fleet, iso } from '#fleet/operations/for-sender.ts';
import { canonicalJson, FIRST_FORMAT, inventoryKey } from '#runtime/bundle';
import { FactError } from '#runtime/facts';
import { cutterFor, queriesOf, sharedQueriesOf } from '#snapshots';
import { listingOnce } from './listing-once.ts';
import { readTexts, type TextRedactor } from './read-texts.ts';

/**
 * The limit for an inventory's objects, in characters of JSON. The sender holds them in memory. Gzipped, they stay
 * below what the function takes in one request.
 */
const MAX_LENGTH = 24_000_000;

/**
 * The resources that every inventory has, because any pull request can add a policy for them. Pod Security also matches
 * PodTemplates. They are listed first, so that the size limit hits other resources.
 */
const ALWAYS_LISTED: readonly string[] = [
  ...PLUGIN_RESOURCES.map(groupResourceText),
  ...WORKLOAD_RESOURCES,
  'podtemplates',
];

export interface InventoryRequest {
  readonly reader: AuditReader;
  /** The enforced policies, followed by those of the shadow if there is one. */
  readonly sets: readonly CompiledPolicies[];
  readonly kubernetes: string | undefined;
  readonly provider: Provider;
  /** The setting `inventoryFields`. */
  readonly fields: readonly string[];
  readonly signal: AbortSignal | undefined;
}

/**
 * Lists the inventory and stores it. A list that fails is stored as that failure. If the signal stops the listing,
 * nothing is stored. Rejects with `InputError` or `StoreError`.
 */
export async function sendInventory({ store, now }: Fleet, name: string, request: InventoryRequest): Promise<void> {
  const { sets, kubernetes, provider, fields, signal } = request;
  const reader = listingOnce(request.reader);
  const time = iso(now());
  const key = inventoryKey(name);
  const before = await store.get(key, { isUnverified: true });

  const rules = sets.flatMap(storedRules);
  const { served, unavailable } = await reader.resources();
  const scope = auditScope(sets);
  const writeEntry = entryWriter();
  const texts = await readTexts(reader, sets, provider, fields);
  const writeFacts = async (write: WriteEntry, queries: readonly Query[]): Promise<readonly InventoryEntry[]> => {
    const entries: InventoryEntry[] = [];
    for (const query of queries)
      entries.push(await write({ query: canonicalJson(query) }, redactedFacts(reader, query, texts)));
    return entries;
  };

  // This first pass only reserves room for the facts. Which of their texts the policies read is known only after the
  // objects have been judged, so the facts are rendered again below.
  await writeFacts(writeEntry, queriesOf(scope));

  // A resource that is not in `ALWAYS_LISTED`, and that no rule could match, is named without its objects.
  const resources: string[] = [];
  const isAlwaysListed = (resource: DiscoveredResource): boolean => ALWAYS_LISTED.includes(groupResourceText(resource));
  const byPriority = [...served.filter(isAlwaysListed), ...served.filter((resource) => !isAlwaysListed(resource))];
  for (const candidate of byPriority) {
    if (signal?.aborted) return;
    const isKept = isAlwaysListed(candidate) || couldMatch(rules, candidate.group, candidate.resource);
    const entry = isKept ? await writeEntry(candidate, redactedObjects(reader, candidate, rules, texts)) : undefined;
    resources.push(entry?.json ?? JSON.stringify(candidate));
  }

  // For look-ups that differ only in their fields, a command asks with one shared query. Those lists repeat objects, so
  // they get only the room that is left. One that fails is left out, and the command then tries `resources`.
  const singleLists = await writeFacts(entryWriter(), queriesOf(scope));
  const sharedLists = await writeFacts(writeEntry, sharedQueriesOf(scope));
  const facts = [...singleLists, ...sharedLists.filter(({ isFailure }) => !isFailure)].map(({ json }) => json);

  // The format and the time must come first, in this order, or the function's store routes refuse the document
  // (`runtime/serve/store-routes/check-document.ts`).
  const head = JSON.stringify({ inventory: FIRST_FORMAT.inventories, time, kubernetes, unavailable });
  // The entries are JSON texts already. So drop the head's closing brace, and splice them in, joined by commas.
  const bytes = new Uint8Array(gzipSync(`${head.slice(0, -1)},"facts":[${facts}],"resources":[${resources}]}`));

  const put = await (before.kind === 'object'
    ? store.putIfMatch(key, bytes, before.etag)
    : store.putIfAbsent(key, bytes));
  if (put.kind === 'conflict')
    throw new InputError(`somebody else stored an inventory of \`${name}\` at the same time`);
}

/** One item of an inventory's `facts` or `resources`. */
interface InventoryEntry {
  readonly json: string;
  readonly isFailure: boolean;
}

type WriteEntry = (fields: object, objects: AsyncIterable<JsonObject>) => Promise<InventoryEntry>;

/**
 * Returns a function that renders one entry of the inventory: the JSON of `fields` with their `objects`, or with a
 * `failure` if those cannot be listed or do not fit. All entries of one writer share `MAX_LENGTH`.
 *
 * Each object becomes text at once, which takes far less memory.
 */
function entryWriter(): WriteEntry {
  let total = 0;
  return async (fields, objects) => {
    const texts: string[] = [];
    let length = 0;
    try {
      for await (const object of objects) {
        // Clone it: V8 may hold a string as a slice of the response page, which would keep that page in memory.
        const text = structuredClone(stringifyJson(object));
        length += text.length;
        if (total + length > MAX_LENGTH) throw new InputError(`an inventory may have ${MAX_LENGTH / 1e6} MB`);
        texts.push(text);
      }
    } catch (error) {
      if (!(error instanceof InputError || error instanceof FactError)) throw error;
      return { json: JSON.stringify({ ...fields, failure: error.message }), isFailure: true };
    }
    total += length;
    return { json: `${JSON.stringify(fields).slice(0, -1)},"objects":[${texts}]}`, isFailure: false };
  };
}

/** Yields the facts of one query, redacted. A look-up is cut to the fields that it reads, so its free text stays. */
async function* redactedFacts(reader: AuditReader, query: Query, texts: TextRedactor): AsyncGenerator<JsonObject> {
  const cut = cutterFor(query);
  for (const object of await reader.list(query)) {
    const kept = cut(query.lookup ? object : texts.redacted(object, query.resource));
    if (query.lookup) refuseMissingInventoryField(kept, query.resource);
    yield kept;
  }
}

/**
 * Yields the objects of one resource, redacted, in the version that the rules name. Of the Pods of one template it
 * yields only one. Each object is judged first, to learn which of its texts the policies read.
 */
async function* redactedObjects(
  reader: AuditReader,
  served: DiscoveredResource,
  rules: readonly NamedRule[],
  texts: TextRedactor,
): AsyncGenerator<JsonObject> {
  // Show `objectsInCluster` only this resource, and add a rule that matches all, so that it is listed in any case.
  const singleResourceReader = { page: reader.page, resources: async () => ({ served: [served], unavailable: [] }) };
  const matchAllRule = { operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], resources: ['*'] };
  for await (const listed of objectsInCluster(singleResourceReader, [...rules, matchAllRule], { byTemplate: true })) {
    if ('error' in listed) throw listed.error;
    if (!listed.toJudge) continue;
    // Yield to the event loop: the sender must go on sending snapshots meanwhile.
    await setImmediate();
    await texts.learn(listed.toJudge, groupResourceText(served));
    yield texts.redacted(listed.toJudge.object, groupResourceText(served));
  }
}

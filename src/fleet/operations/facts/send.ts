/** Sends the snapshot of a cluster's facts to the store. */

import { gunzipSync, gzipSync } from 'node:zlib';
import { type ClusterClient, hasCode } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { type Json, type JsonObject, objectAt, objectsAt, parseJson, stringifyJson } from '#engine/values';
import {
  type BundleStore,
  type Cluster,
  canonicalJson,
  factsKey,
  MAX_BUNDLE_BYTES,
  MAX_ROUTED_DOCUMENT_BYTES,
  seal,
  snapshotSigners,
  unpackedSize,
} from '#runtime/bundle';
import {
  type FactsScope,
  holdsScope,
  isSecret,
  joinScopes,
  NARROWING_KEY,
  TOO_LARGE_MESSAGE,
  TOO_LARGE_SNAPSHOT,
  withSenderNote,
} from '#runtime/facts';
import { storedTimeOf } from '#runtime/serve/store-routes/check-document.ts';
import { findNamespaces, isTooLarge, namedNamespaces, readFacts } from '#snapshots';
import { iso } from '../documents/channels.ts';
import { existingCluster } from '../documents/clusters.ts';
import { connectionOf, contextOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { assumedRoutings, inFirstFormat, withWholeParams } from './older-snapshot.ts';

/** Older facts are not used. */
export const FACTS_MAX_AGE_SECONDS = 300;

export interface Sent {
  /** Empty when the cluster needs no snapshot. */
  readonly scope: FactsScope;
  readonly context: string;
  /** What could not be read. The rest was sent. */
  readonly failures: readonly string[];
}

const MOST_ATTEMPTS = 3;

/** What a sender adds to the snapshot of a command. */
export interface SendOptions {
  /** Rejects to stop the send. */
  readonly check?: (cluster: Cluster, client: ClusterClient) => Promise<unknown>;
  /** When the API server last confirmed what the client lists, in milliseconds since the epoch. By default each list asks it. */
  readonly confirmedAt?: (() => number) | undefined;
  /** As in `SenderNote`. */
  readonly delayMs?: number | undefined;
}

/** Reads what the routings of a cluster need, and stores it. Throws `InputError` when the cluster does not answer, or has too many facts. */
export async function sendFacts(
  fleet: Fleet,
  name: string,
  givenContext?: string,
  { check, confirmedAt = fleet.now, delayMs }: SendOptions = {},
): Promise<Sent> {
  const { store, project } = fleet;
  for (let attempt = 0; attempt < MOST_ATTEMPTS; attempt++) {
    // Read before the scope: a sender that has an old scope must lose against a command that has sent a new one.
    const { etag, time: storedTime } = await replacedSnapshot(store, name);
    const cluster = await existingCluster(store, name);
    const context = givenContext ?? contextOf(project, name, cluster);
    const scope = cluster.facts?.source === 'snapshot' ? await snapshotScope(fleet, name, cluster) : joinScopes([]);
    // An empty snapshot still replaces an old one, which may hold unneeded objects.
    if (cluster.facts?.source !== 'snapshot' && etag === undefined) return { scope, context, failures: [] };
    await check?.(cluster, fleet.cluster(context));
    // What is created while this reads is younger than the snapshot says, and so it is not missed. The store routes refuse a time before
    // that of the stored snapshot, which a `sync` can have sent since the last confirmation.
    const time = iso(Math.max(confirmedAt(), storedTime <= fleet.now() ? storedTime : 0));
    const { provider, secretParams, record } = connectionOf(name, cluster);
    // An export cannot see for itself where Roles can be applied (render/namespace-roles.ts).
    const named = await findNamespaces(fleet.cluster(context), record.out === undefined ? [] : namedNamespaces(scope));
    const { document, read, failures: errors } = await readFacts(fleet.cluster(context), scope, provider, named);
    const failures = [...new Set(errors.map(({ message }) => message))];
    // During an outage, the last snapshot is better than one with gaps.
    if (!errors.every(isLasting)) throw new InputError(failures.join('; '));
    const stored = cluster.routings ? await withSealedSecrets(document, project.sealingKey) : inFirstFormat(document);
    const bytes = pack({ time, ...(delayMs === undefined ? stored : withSenderNote(stored, { delayMs })) });
    // Users of the cluster can make a snapshot large on purpose. If none were stored, that would count as an outage, and fail open.
    if (cluster.keys && (bytes.byteLength > MAX_ROUTED_DOCUMENT_BYTES || unpackedSize(bytes) > MAX_BUNDLE_BYTES)) {
      await putFacts(store, name, { time, ...TOO_LARGE_SNAPSHOT }, etag);
      throw new InputError(TOO_LARGE_MESSAGE);
    }
    const isSent =
      (await putPacked(store, name, bytes, etag)) ||
      // R2 takes one write a second, so a busy sender is always first. By now it has begun a snapshot after this call did.
      (attempt === MOST_ATTEMPTS - 1 && (await hasScopeOf(store, name, cluster, stored)));
    if (!isSent) continue;
    // An export takes the rights away that only older webhooks need.
    const newest = cluster.routings && providedScope(cluster.routings.slice(-1), secretParams);
    return failures.length > 0 && newest && holdsScope(read, newest)
      ? { scope: read, context, failures: [] }
      : { scope, context, failures };
  }
  throw new InputError(`somebody else keeps sending facts of the cluster \`${name}\` at the same time`);
}

/** Stores a snapshot in place of the one with this etag, or as the first one. False when somebody else was first. */
export function putFacts(store: BundleStore, name: string, document: JsonObject, etag?: string): Promise<boolean> {
  return putPacked(store, name, pack(document), etag);
}

function pack(document: JsonObject): Uint8Array<ArrayBuffer> {
  return new Uint8Array(gzipSync(stringifyJson(document)));
}

async function putPacked(
  store: BundleStore,
  name: string,
  bytes: Uint8Array<ArrayBuffer>,
  etag: string | undefined,
): Promise<boolean> {
  const key = factsKey(name);
  const put = etag === undefined ? await store.putIfAbsent(key, bytes) : await store.putIfMatch(key, bytes, etag);
  return put.kind === 'stored';
}

/** What is provided for some routings: all that they need, but Secrets only for a cluster that allows it. */
export function providedScope(routings: readonly { readonly facts?: FactsScope }[], secretParams = false): FactsScope {
  const scope = joinScopes(routings.flatMap(({ facts }) => facts ?? []));
  return secretParams ? scope : { ...scope, params: scope.params.filter((one) => !isSecret(one)) };
}

async function snapshotScope(fleet: Fleet, name: string, cluster: Cluster): Promise<FactsScope> {
  if (cluster.routings) return providedScope(cluster.routings, connectionOf(name, cluster).secretParams);
  return withWholeParams(providedScope(await assumedRoutings(fleet, name, cluster)));
}

/** A right or a definition that is missing will still be missing at the next try, and a list still too large. */
function isLasting(error: Error): boolean {
  return hasCode(error, 'forbidden', 'not-served') || isTooLarge(error);
}

/** A snapshot is replaced whoever signed it. `time` is in milliseconds since the epoch, and `NaN` without a snapshot that says one. */
async function replacedSnapshot(
  store: BundleStore,
  name: string,
): Promise<{ readonly etag?: string; readonly time: number }> {
  const got = await store.get(factsKey(name), { isUnverified: true });
  if (got.kind !== 'object') return { time: Number.NaN };
  return { etag: got.etag, time: await storedTimeOf('snapshot', got.bytes) };
}

/** Whether the stored snapshot has a valid signature, and covers the same as `document`. */
async function hasScopeOf(store: BundleStore, name: string, cluster: Cluster, document: JsonObject): Promise<boolean> {
  const got = await store.get(factsKey(name), { trusted: snapshotSigners(cluster) }).catch(() => undefined);
  if (got?.kind !== 'object') return false;
  const stored = parseJson(gunzipSync(got.bytes).toString());
  const scopeText = (snapshot: Json): string =>
    canonicalJson([objectAt(snapshot, 'scope') ?? null, objectsAt(snapshot, 'params', NARROWING_KEY)]);
  return scopeText(stored) === scopeText(document);
}

async function withSealedSecrets(document: JsonObject, sealingKey: string | undefined): Promise<JsonObject> {
  const { 'v1/Secret': secrets, ...params } = objectAt(document, 'params') ?? {};
  if (secrets === undefined || sealingKey === undefined) return { ...document, params };
  return { ...document, params, secrets: await seal(sealingKey, stringifyJson(secrets)) };
}

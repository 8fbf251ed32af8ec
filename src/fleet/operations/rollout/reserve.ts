/** Builds the reserve, a function's fallback: all that it would read from the store for the present clusters. */

import * as v from 'valibot';
import { someOf } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { encodeBase64 } from '#engine/values';
import { isLeaked } from '#fleet/project';
import { type BundleStore, digestFor, fromBase64, isUnsigned, signedStore, signersOf } from '#runtime/bundle';
import { createApp, createDecider } from '#runtime/serve';
import type { Reserve } from '#runtime/store/reserve.ts';
import { createArchive } from '../bundles/archive.ts';
import { existingChannel } from '../documents/channels.ts';
import { clusterNames, existingCluster, readCluster, readClusters } from '../documents/clusters.ts';
import { readNote } from '../documents/notes.ts';
import { presentPins } from './pins.ts';

/**
 * Builds a reserve by starting the function's own code on the store, and recording what it reads. `unsigned` is the
 * store without the check of signatures, and `time` is in RFC 3339. Throws `InputError` if a cluster has no bundle that
 * can run.
 */
export async function readReserve(
  unsigned: BundleStore,
  publicKeys: readonly string[],
  time: string,
  leakedKeys: readonly string[] = [],
): Promise<{ readonly reserve: Reserve; readonly clusters: readonly string[] }> {
  const objects = new Map<string, string>();
  const raw = recordingStore(unsigned, objects, leakedKeys);
  const store = publicKeys.length === 0 ? raw : signedStore(raw, { trusted: publicKeys });

  const clusters: string[] = [];
  for (const name of await clusterNames(store)) if (await readCluster(store, name)) clusters.push(name);

  const failures: string[] = [];
  const app = createApp({
    store,
    decider: createDecider(),
    clusters,
    log: (record) => {
      if (record.event === 'check' && record.result === 'failed') failures.push(`${record.cluster}: ${record.message}`);
    },
  });
  await app.warm();
  if (failures.length > 0) throw new InputError(`a cluster has no bundle that can run: ${failures.join('; ')}`);

  // A cluster may still use older webhooks, and with them an older bundle. Hand-written ones follow the channel.
  const archive = createArchive(store);
  for (const name of clusters) {
    const cluster = await existingCluster(store, name);
    const { channel } = await existingChannel(store, cluster.channel);
    for (const { digest } of await presentPins(archive, channel, name, cluster)) await archive.policies(digest);
    await archive.policies(digestFor(channel, name));
  }

  return { reserve: { time, objects: Object.fromEntries([...objects].sort()) }, clusters };
}

/**
 * Wraps a store so that it copies each object that is read into `objects`, as stored and in base64. What one of
 * `leakedKeys` has signed counts as missing, as for all commands.
 */
function recordingStore(store: BundleStore, objects: Map<string, string>, leakedKeys: readonly string[]): BundleStore {
  const get: BundleStore['get'] = async (key, options) => {
    const got = await store.get(key, options);
    if (got.kind !== 'object') return got;
    if (await isLeaked(key, got.bytes, leakedKeys)) return { kind: 'missing' };

    objects.set(key, encodeBase64(got.bytes));
    return got;
  };
  return { ...store, get };
}

const RESERVE_NOTE = v.object({
  time: v.string(),
  /** The routings and the digests of tokens that the last reserve knows, each as `<cluster> <id>`. */
  known: v.array(v.string()),
  /** The public keys that have signed its documents. A note before store format 11 lacks them. */
  keys: v.exactOptional(v.array(v.string())),
});

/**
 * Notes the present tokens and routings of all clusters as those that the reserve made at `time` knows, and the
 * keys that have signed its `objects`. Without `objects`, it counts as needing all keys.
 * `reserveWarnings` compares later tokens and routings with them. Rejects with `StoreError`.
 */
export async function noteReserve(store: BundleStore, time: string, objects?: Reserve['objects']): Promise<void> {
  const known = [...(await readClusters(store)).clusters].flatMap(([name, { tokens, routings = [] }]) =>
    [...tokens, ...routings.map(({ routing }) => routing)].map((id) => noteEntry(name, id)),
  );

  const documents = Object.entries(objects ?? {}).filter(([key]) => !isUnsigned(key));
  const signers = await Promise.all(documents.map(([key, text]) => signersOf(key, fromBase64(text))));
  const keys = [...new Set(signers.flat())];

  await (await readNote(store, 'reserve', RESERVE_NOTE)).replace({ time, known, ...(objects && { keys }) });
}

/**
 * Reads when the last reserve was made, and which keys it needs. `keys` is absent in a note before store format 11.
 * Resolves to `undefined` if no reserve was made. Rejects with `StoreError`.
 */
export async function lastReserve(
  store: BundleStore,
): Promise<{ readonly time: string; readonly keys?: readonly string[] } | undefined> {
  return (await readNote(store, 'reserve', RESERVE_NOTE)).value;
}

/** Stored notes have this form. With another, each cluster would seem unknown to the reserve. */
function noteEntry(cluster: string, id: string): string {
  return `${cluster} ${id}`;
}

/** A warning if the last reserve cannot answer the newest webhooks of some clusters. */
export async function reserveWarnings(store: BundleStore): Promise<readonly string[]> {
  const { value } = await readNote(store, 'reserve', RESERVE_NOTE);
  if (!value) return [];

  const known = new Set(value.known);
  const names: string[] = [];
  for (const [name, { tokens, routings }] of (await readClusters(store)).clusters) {
    const newestIds = [tokens.at(-1), routings?.at(-1)?.routing];
    if (newestIds.some((id) => id && !known.has(noteEntry(name, id)))) names.push(name);
  }

  if (names.length === 0) return [];
  return [
    `${someOf(names, 'clusters')}: the reserve of ${value.time} does not know the newest webhooks; make a new one, and deploy the function (docs/operate/function.md#a-start-without-the-store)`,
  ];
}

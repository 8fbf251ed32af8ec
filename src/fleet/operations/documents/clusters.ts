/**
 * Reads and writes the documents of clusters, `clusters/<name>.json` in the store. A disconnected cluster's document is
 * not deleted, but replaced with one that says `removed`.
 */

import pMap from 'p-map';
import { InputError } from '#engine/diagnostics';
import {
  type BundleStore,
  type Cluster,
  clusterKey,
  decodeCluster,
  encodeCluster,
  FOLDERS,
  MAX_DOCUMENT_BYTES,
  type PolicySuspension,
  type RemovedCluster,
  StoreError,
  timeAfter,
} from '#runtime/bundle';
import { IN_PARALLEL } from '../fleet.ts';
import { channelNames, isHoldingChannel, iso, listDocumentNames } from './channels.ts';

/** The names of all clusters, also of removed ones. */
export async function clusterNames(store: BundleStore): Promise<readonly string[]> {
  return listDocumentNames(store, FOLDERS.clusters);
}

/** The document of a cluster; `undefined` when it has none or was removed. */
export async function readCluster(store: BundleStore, name: string): Promise<Cluster | undefined> {
  const found = await readClusterDocument(store, name);
  return found && unlessRemoved(found.document);
}

export interface StoredClusters {
  readonly clusters: ReadonlyMap<string, Cluster>;
  /** Why a document cannot be used, by the name of its cluster. */
  readonly unreadable: ReadonlyMap<string, string>;
}

/**
 * Reads the clusters in `names`, or without any all clusters in the order of their names. A document that cannot be
 * used goes into `unreadable`. Rejects with `StoreError` if the store does not answer.
 */
export async function readClusters(store: BundleStore, names: readonly string[] = []): Promise<StoredClusters> {
  const unreadable = new Map<string, string>();
  const read = async (name: string): Promise<readonly (readonly [string, Cluster])[]> => {
    const cluster = await readCluster(store, name).catch((error: Error) => {
      if (error instanceof StoreError && error.code === 'unavailable') throw error;
      unreadable.set(name, error.message);
    });
    return cluster ? [[name, cluster]] : [];
  };
  const chosen = names.length > 0 ? names : await clusterNames(store);
  return { clusters: new Map((await pMap(chosen, read, IN_PARALLEL)).flat()), unreadable };
}

/** The names of all channels, without the holding channels that their clusters have left. */
export async function relevantChannelNames(store: BundleStore): Promise<readonly string[]> {
  const names = await channelNames(store);
  if (!names.some(isHoldingChannel)) return names;

  const followed = [...(await readClusters(store)).clusters.values()].map(({ channel }) => channel);
  return names.filter((name) => !isHoldingChannel(name) || followed.includes(name));
}

/** Reads the document of a cluster. Throws `InputError` if it has none or was removed. */
export async function existingCluster(store: BundleStore, name: string): Promise<Cluster> {
  const found = await readCluster(store, name);
  if (found) return found;
  throw new InputError(
    `the cluster \`${name}\` does not exist; \`postern status\` lists them, and says how to connect those of postern.yaml`,
  );
}

/** Whether a cluster was disconnected, and not only lost with its store. */
export async function wasRemoved(store: BundleStore, name: string): Promise<boolean> {
  const found = await readClusterDocument(store, name);
  return found !== undefined && 'removed' in found.document;
}

/**
 * Replaces the document of a cluster and raises its revision, but keeps its stored suspensions. `before` is the
 * document that the caller has read. Throws `InputError` if somebody else has changed more than the suspensions since.
 */
export function changeCluster<Next extends Cluster | RemovedCluster>(
  store: BundleStore,
  name: string,
  before: Cluster | undefined,
  next: Next,
): Promise<Next> {
  return updateDocument(store, name, (current) => {
    const stored = current && unlessRemoved(current);
    if (stored?.revision !== before?.revision) throw changedMeanwhile(name);

    // The caller's suspensions may be out of date, because `changeSuspensions` does not raise the revision.
    const { suspensions: _, ...content } = { suspensions: undefined, ...next };
    const suspensions = unlessRemoved(next) && stored?.suspensions;
    return {
      ...(content as Next),
      ...(suspensions && { suspensions }),
      revision: (current?.revision ?? 0) + 1,
      createdAt: timeAfter(current, new Date().toISOString()),
    };
  });
}

/**
 * Changes only the suspensions in a cluster's document. The revision stays, so that a running sync can go on. The time
 * increases, so that a function refuses the earlier document. Throws `InputError`.
 */
export async function changeSuspensions(
  store: BundleStore,
  name: string,
  change: (stored: readonly PolicySuspension[]) => readonly PolicySuspension[],
): Promise<void> {
  await updateDocument(store, name, (current) => {
    const stored = current && unlessRemoved(current);
    if (!stored) throw changedMeanwhile(name);

    const earliest = (Date.parse(stored.createdAt ?? '') || 0) + 1;
    return { ...stored, suspensions: change(stored.suspensions ?? []), createdAt: iso(Math.max(earliest, Date.now())) };
  });
}

/** A write is repeated only if another one came in between. A sync writes a cluster's document a few times in a row. */
const MOST_ATTEMPTS = 5;

/**
 * Reads a document, applies `update`, and writes it back unless it has changed meanwhile. In that case it starts again.
 */
async function updateDocument<Next extends Cluster | RemovedCluster>(
  store: BundleStore,
  name: string,
  update: (current: Cluster | RemovedCluster | undefined) => Next,
): Promise<Next> {
  const key = clusterKey(name);

  for (let attempt = 0; attempt < MOST_ATTEMPTS; attempt++) {
    const found = await readClusterDocument(store, name);
    const next = update(found?.document);

    const bytes = encodeCluster(next);
    const put = await (found ? store.putIfMatch(key, bytes, found.etag) : store.putIfAbsent(key, bytes));
    if (put.kind === 'stored') return next;
  }
  throw changedMeanwhile(name);
}

function changedMeanwhile(name: string): InputError {
  return new InputError(`somebody else changed the cluster \`${name}\` at the same time; try again`);
}

async function readClusterDocument(
  store: BundleStore,
  name: string,
): Promise<{ readonly document: Cluster | RemovedCluster; readonly etag: string } | undefined> {
  const got = await store.get(clusterKey(name), { maxBytes: MAX_DOCUMENT_BYTES });
  return got.kind === 'object' ? { document: decodeCluster(got.bytes), etag: got.etag } : undefined;
}

function unlessRemoved(document: Cluster | RemovedCluster): Cluster | undefined {
  return 'removed' in document ? undefined : document;
}

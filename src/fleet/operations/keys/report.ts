/** Says who trusts each signing key, and what still needs it, so that nobody removes a key too early. */

import { plural } from '#engine/values';
import { isFleetDocument, isLeakedKey } from '#fleet/project';
import { readClusters } from '../documents/clusters.ts';
import { connectionOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { lastReserve } from '../rollout/reserve.ts';
import { isRevision, readSignedDocuments, type SignedDocument } from './documents.ts';
import { functionReader, type KeyReader, podReaders } from './readers.ts';

/** What needs a key. It is a part of `keys -o json`, so fields must keep their names. */
export interface KeyUse {
  readonly key: string;
  /** The documents that it has signed, without the copies of revisions. */
  readonly documents: readonly string[];
  readonly revisions: readonly string[];
  /** The time of the last reserve, if that needs the key. */
  readonly reserve?: string;
}

/** The output of `keys -o json`. */
export interface KeyReport {
  /** The keys that postern.yaml or a reader trusts. */
  readonly keys: readonly (KeyUse & {
    readonly signsHere: boolean;
    readonly isLeaked: boolean;
    readonly trustedBy: readonly string[];
  })[];
  readonly readers: readonly KeyReader[];
  /** The channels, clusters and retired routings that no key of postern.yaml has signed. */
  readonly untrusted: readonly (SignedDocument & { readonly isLeaked: boolean })[];
  /** The clusters that have not joined. Their tokens and their senders' keys are derived from a signing key. */
  readonly derived: readonly string[];
}

/** Finds what needs each of `keys` among the `documents` and in the last reserve. Rejects with `StoreError`. */
export async function keyUses(
  { store }: Fleet,
  keys: readonly string[],
  documents: readonly SignedDocument[],
): Promise<readonly KeyUse[]> {
  const reserve = await lastReserve(store);

  return keys.map((key) => {
    const paths = documents.filter(({ signers }) => signers.includes(key)).map(({ path }) => path);
    // A reserve without `keys` counts as needing all of them.
    const isInReserve = reserve && (reserve.keys?.includes(key) ?? true);
    return {
      key,
      documents: paths.filter((path) => !isRevision(path)),
      revisions: paths.filter(isRevision),
      ...(isInReserve && { reserve: reserve.time }),
    };
  });
}

const MOST_NAMED = 10;

/** Lists what needs a key, like "channels/stable.json, 3 revisions, the reserve of …". Empty if nothing does. */
export function needsText({ documents, revisions, reserve }: KeyUse): string {
  const unnamed = documents.length - MOST_NAMED;
  return [
    ...documents.slice(0, MOST_NAMED),
    ...(unnamed > 0 ? [plural(unnamed, 'more document')] : []),
    ...(revisions.length > 0 ? [plural(revisions.length, 'revision')] : []),
    ...(reserve ? [`the reserve of ${reserve}`] : []),
  ].join(', ');
}

/** Reads the whole store, and asks the function. `further` keys are reported even if nobody trusts them. Rejects with `StoreError`. */
export async function readKeyReport(fleet: Fleet, further: readonly string[] = []): Promise<KeyReport> {
  const { publicKeys, leakedKeys = [] } = fleet.project;
  const documents = await readSignedDocuments(fleet, true);
  const { clusters } = await readClusters(fleet.store);
  const readers = [await functionReader(fleet), ...(await podReaders(fleet, clusters))];

  const lists = [{ name: 'postern.yaml', keys: publicKeys }, ...readers];
  const allKeys = [...new Set([...lists.flatMap(({ keys = [] }) => keys), ...further])];
  const keys = (await keyUses(fleet, allKeys, documents)).map((use) => ({
    ...use,
    signsHere: use.key === fleet.signer?.publicKey,
    isLeaked: isLeakedKey(fleet.project, use.key),
    trustedBy: lists.filter((list) => list.keys?.includes(use.key)).map(({ name }) => name),
  }));

  const untrusted = documents
    .filter(({ path }) => isFleetDocument(path) && !isRevision(path))
    .filter(({ signers }) => !signers.some((signer) => publicKeys.includes(signer)))
    .map((document) => ({ ...document, isLeaked: document.signers.some((signer) => leakedKeys.includes(signer)) }));

  const derived = [...clusters]
    .filter(([name, cluster]) => connectionOf(name, cluster).record.callerDigest === undefined)
    .map(([name]) => name);

  return { keys, readers, untrusted, derived };
}

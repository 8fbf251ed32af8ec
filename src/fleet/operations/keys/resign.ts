/** Signs the documents of other trusted keys again with the present key. Their contents stay the same, byte for byte. */

import pMap from 'p-map';
import { someOf } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { KEY_CHANGE_GUIDE } from '#fleet/project';
import { type BundleStore, FOLDERS, StoreError } from '#runtime/bundle';
import { readClusters } from '../documents/clusters.ts';
import { type Fleet, IN_PARALLEL, requireSigner } from '../fleet.ts';
import { throughGate } from '../publish/gate.ts';
import { readSignedDocuments } from './documents.ts';
import { functionReader, type KeyReader, podReaders } from './readers.ts';

export interface ResignPlan {
  /** The present key. */
  readonly key: string;
  /** The keys in the store of the documents to sign. */
  readonly documents: readonly string[];
  /** The readers that have not said whether they trust the present key. */
  readonly unchecked: readonly KeyReader[];
}

export interface ResignOptions {
  readonly isDryRun?: boolean;
  /** Gets the plan before the first write. */
  readonly show?: (plan: ResignPlan) => void;
}

/** A write is repeated only if another one came in between, such as a suspension, which takes no lease. */
const MOST_ATTEMPTS = 5;

/**
 * Signs each document that only another trusted key has signed. Each write leaves a store that all readers accept, so
 * it can be killed and run again. Throws `InputError` before any write if a reader does not trust the present key.
 */
export async function resignStore(fleet: Fleet, { isDryRun, show }: ResignOptions = {}): Promise<ResignPlan> {
  const plan = await planResigning(fleet);
  show?.(plan);
  if (isDryRun || plan.documents.length === 0) return plan;

  // The plan has asked more than the gate would, so the gate gets no documents to check.
  await throughGate(fleet, { way: 'revoke', command: 'keys resign', replaces: [] }, async ({ store, progress }) => {
    const sign = (path: string): Promise<void> => {
      progress(`signing ${path}`);
      return signAgain(store, path);
    };

    // Clusters come last: deliver/retire.ts takes a cluster's signature to be that of its retired routings too.
    const isCluster = (path: string): boolean => path.startsWith(FOLDERS.clusters);
    const others = plan.documents.filter((path) => !isCluster(path));
    await pMap(others, sign, IN_PARALLEL);
    await pMap(plan.documents.filter(isCluster), sign, IN_PARALLEL);
  });
  return plan;
}

async function planResigning(fleet: Fleet): Promise<ResignPlan> {
  requireSigner(fleet);
  const { signer, project } = fleet;
  if (!signer) throw new InputError('postern.yaml has no `publicKeys`, so nothing is signed');
  const key = signer.publicKey;

  const documents = (await readSignedDocuments(fleet, true))
    .filter(({ signers }) => !signers.includes(key) && signers.some((other) => project.publicKeys.includes(other)))
    .map(({ path }) => path);
  return { key, documents, unchecked: documents.length === 0 ? [] : await requireTrust(fleet, key) };
}

/** Returns the readers that do not say whether they trust `key`. Throws `InputError` unless all others trust it. */
async function requireTrust(fleet: Fleet, key: string): Promise<readonly KeyReader[]> {
  const stop = (reason: string): InputError =>
    new InputError(`nothing was signed, because ${reason} (${KEY_CHANGE_GUIDE})`);
  const distrusts = ({ keys }: KeyReader): boolean => keys !== undefined && !keys.includes(key);

  const deployed = await functionReader(fleet);
  if (distrusts(deployed))
    throw stop(
      `the function does not trust ${key} yet. Deploy it with that key in POSTERN_PUBLIC_KEYS, or restart \`postern serve\``,
    );
  if (deployed.unchecked && !fleet.isDeployed)
    throw stop(
      `the function has not confirmed that it trusts ${key}: ${deployed.unchecked}. If you have deployed it with that key in POSTERN_PUBLIC_KEYS, add --deployed`,
    );

  const pods = await podReaders(fleet, (await readClusters(fleet.store)).clusters);
  const waiting = pods.filter(distrusts).map(({ name }) => name);
  if (waiting.length > 0)
    throw stop(
      `${key} is not yet trusted by ${someOf(waiting, 'Pods')}. Sync with the old key, which gives postern's Pods the new \`publicKeys\`, and wait until they have reported`,
    );

  return [deployed, ...pods].filter(({ unchecked }) => unchecked);
}

/** Reads a document with a check of its signature, and writes the same bytes back, which the project's store signs. */
async function signAgain(store: BundleStore, path: string): Promise<void> {
  for (let attempt = 0; attempt < MOST_ATTEMPTS; attempt++) {
    const got = await store.get(path).catch((error: unknown) => {
      // A sender has replaced the document since the plan, with its own key.
      if (error instanceof StoreError && error.code === 'untrusted') return undefined;
      throw error;
    });
    if (got?.kind !== 'object') return;

    if ((await store.putIfMatch(path, got.bytes, got.etag)).kind === 'stored') return;
  }
  throw new InputError(`somebody else keeps changing \`${path}\`; run this again`);
}

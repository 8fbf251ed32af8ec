/**
 * Reads what a sender works with: its project, its key, and its way to the store and the cluster. All of them can
 * change while it runs.
 */

import type { Io } from '#authoring/output';
import { type ClusterClient, KUBE_SYSTEM, type PodApi, podApi, podClient } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import type { JsonObject } from '#engine/values';
import { type Fleet, openFleet, urlOf } from '#fleet/operations/for-sender.ts';
import { findSigner, PROJECT_FILE, type Project, trustOf } from '#fleet/project';
import { type BundleStore, clusterKey, type Signer, StoreError, signedStore } from '#runtime/bundle';
import { fetchTrusting } from '#runtime/serve/node';
import { readClusterKeys } from '#runtime/settings/cluster-store.ts';
import { functionStore } from '#runtime/store/function.ts';
import { cachedStore } from './cached-store.ts';

export interface SenderTarget {
  readonly name: string;
  /** The context that `--context` names. The empty one, in a Pod, is the Pod's own cluster. */
  readonly context: string | undefined;
  /** Reads the project's settings anew. Throws `InputError`. */
  readProject(): Promise<Project>;
}

export interface SenderSettings {
  /**
   * A fingerprint of the settings. `run.ts` reads them every few seconds, and calls `open` again only if this differs.
   * So it must cover all that `open` uses and that can change.
   */
  readonly id: string;
  /** The public key that signs. */
  readonly key: string | undefined;
  /** The access to the API server through the Pod's service account; `undefined` outside a Pod. */
  readonly api: PodApi | undefined;
  /** Opens the store and the cluster with these settings. Throws `InputError`. */
  open(): Promise<Fleet>;
}

interface KeyInUse {
  /** The public key. */
  readonly key: string | undefined;
  /** Whether the sender's jobs succeed with it. They fail once a rotation is reverted. */
  readonly isWorking: boolean;
}

/**
 * Reads the settings as the files have them now. With `POSTERN_CLUSTER_KEY`, the sender reaches the store through the
 * function. `keyInUse` is kept while the function cannot say which key it accepts. Rejects with `InputError`.
 */
export async function readSenderSettings(target: SenderTarget, io: Io, keyInUse?: KeyInUse): Promise<SenderSettings> {
  const project = await target.readProject();
  const keyPath = io.env['POSTERN_CLUSTER_KEY'];
  const joined = keyPath ? await throughFunction(project, target.name, keyPath, io, keyInUse) : undefined;
  const isSignedProject = project.publicKeys.length > 0;
  const signer = joined?.signer ?? (isSignedProject ? await findSigner(project, io, true) : undefined);
  const api = target.context === '' ? podApi(io.env) : undefined;
  return {
    id: JSON.stringify([project, joined?.certificate, signer?.publicKey]),
    key: signer?.publicKey,
    api,
    async open() {
      const fleet = await openFleet(project, io, { anyKey: true, ...(joined && { store: joined.store }) });
      const client = api && rememberingUid(podClient(api));
      return { ...fleet, signer, ...(client && { cluster: () => client }) };
    },
  };
}

/**
 * Wraps a client so that it reads the namespace kube-system, whose uid identifies the cluster, only once. A Pod never
 * moves to another cluster. So a sender still knows where it is, and may report, after it has lost its API server or
 * its rights.
 */
function rememberingUid(client: ClusterClient): ClusterClient {
  let known: readonly JsonObject[] | undefined;
  const list: ClusterClient['list'] = async (query) => {
    if (query !== KUBE_SYSTEM) return client.list(query);
    known ??= await client.list(query);
    return known;
  };
  return { ...client, list };
}

/** How a sender with its own cluster key reaches the store: through the function. */
interface FunctionAccess {
  readonly store: BundleStore;
  readonly signer: Signer;
  /** The certificate to trust for the function's URL, if the project has one. */
  readonly certificate: string | undefined;
}

/**
 * Opens the store behind the function's store routes, and chooses the key to sign with. That is the newest key, unless
 * the function denies it and there is a previous one. If the function cannot say, the key in use stays.
 */
async function throughFunction(
  project: Project,
  cluster: string,
  keyPath: string,
  { now }: Io,
  keyInUse: KeyInUse | undefined,
): Promise<FunctionAccess> {
  if (project.publicKeys.length === 0)
    throw new InputError(`${PROJECT_FILE} has no \`publicKeys\`, so nothing that the function sends can be trusted`);

  const url = urlOf(project);
  const { certificate } = await trustOf(project);
  const storeOf = (signer: Signer): BundleStore =>
    functionStore({
      url,
      cluster,
      now,
      signers: async () => [signer],
      fetch: (address, call) => fetchTrusting(certificate, address, call),
    });

  const [newest, previous] = await readClusterKeys(keyPath).catch(({ message }: Error) => {
    throw new InputError(message);
  });

  // Stop asking the function once the newest key works. The Secret keeps the previous key after a rotation, and to ask
  // at each read of the settings would take 17,000 calls a day.
  const isNewestWorking = keyInUse?.key === newest.publicKey && keyInUse.isWorking;
  let signer = newest;
  if (previous && !isNewestWorking) {
    try {
      await storeOf(newest).get(clusterKey(cluster));
    } catch (error) {
      const isNewestDenied = error instanceof StoreError && error.code === 'denied';
      const isPreviousInUse = previous.publicKey === keyInUse?.key;
      if (isNewestDenied || isPreviousInUse) signer = previous;
    }
  }

  const store = cachedStore(storeOf(signer), cluster, now);
  return { store: signedStore(store, { trusted: project.publicKeys, signer }), signer, certificate };
}

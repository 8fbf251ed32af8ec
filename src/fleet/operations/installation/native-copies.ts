/**
 * Computes the native copies that a cluster should have. Only a sync updates them, so the fleet must be able to tell
 * when one is due.
 */

import { createHash } from 'node:crypto';
import { chooseCopiedMutations } from '#authoring/lint';
import { exceededLimits, mutatingCopiesOf, type NativeCopies, nativeCopiesOf } from '#compiler/native';
import { type CopiedMutation, excludedNamespacesOf } from '#compiler/webhook';
import { InputError } from '#engine/diagnostics';
import { DEFAULT_VERSION } from '#engine/kubernetes';
import { viewOf } from '#engine/policy';
import { type JsonObject, memoFor } from '#engine/values';
import { type Cluster, canonicalJson } from '#runtime/bundle';
import { type LoadedView, unlessLost, type View } from '../bundles/archive.ts';
import { connectionOf, declaredIn, routingOptionsOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { isMutatingCopy } from '../objects/installed.ts';
import { ownObjectsOf } from './own-objects.ts';

/**
 * The native copies of a cluster, with a digest of their objects. The digest is empty if there are none.
 *
 * A sync stores the digest as `backstop` in the cluster's record. With another formula, all copies would seem out of
 * date.
 */
export interface WantedNativeCopies extends NativeCopies {
  /** The mutations that have a copy. `policies` has only the validations. */
  readonly mutations: readonly CopiedMutation[];
  readonly digest: string;
}

type NativeCopySettings = Pick<Cluster, 'connection' | 'kubernetes'>;

/** `nativeCopiesAt` for a stored bundle and the present time. Rejects with `StoreError` or `BundleError`. */
export async function wantedNativeCopies(
  { archive, now }: Fleet,
  name: string,
  cluster: NativeCopySettings,
  { digest, labels = {} }: View,
): Promise<WantedNativeCopies> {
  return nativeCopiesAt(now(), name, cluster, { digest, labels, compiled: await archive.policies(digest) });
}

const cachedCopies = memoFor<WantedNativeCopies>();

/** The native copies of a cluster, with the exceptions that hold at `now`, in milliseconds since the epoch. */
export function nativeCopiesAt(
  now: number,
  name: string,
  cluster: NativeCopySettings,
  { compiled, labels }: LoadedView,
): WantedNativeCopies {
  const connection = connectionOf(name, cluster);
  const view = viewOf(compiled, { cluster: name, labels, now });
  const excluded = excludedNamespacesOf(routingOptionsOf(connection));
  // The copies must not deny a sync that writes or deletes the configuration `0-postern`.
  const usesFirstName = connection.mutateFirst || connection.record.hasSwitchedOrder;
  const own = { usesFirstName, ownObjects: ownObjectsOf(connection) };
  const settings = { kubernetes: cluster.kubernetes, mutateFirst: connection.mutateFirst };
  return cachedCopies(view, JSON.stringify([settings, excluded, own]), () => {
    const validations = nativeCopiesOf(view, cluster.kubernetes, excluded, own);
    const { copied, leftOut } = chooseCopiedMutations(view, settings);
    const objects = [
      ...validations.objects,
      ...copied.flatMap(({ policy }) => mutatingCopiesOf(policy, view, excluded, own)),
    ];
    return {
      objects,
      policies: validations.policies,
      mutations: copied,
      leftOut: [...validations.leftOut, ...leftOut],
      digest: digestOfCopies(objects),
    };
  });
}

/** Computes the digest of native objects for a cluster's record. It is empty if there are none. */
export function digestOfCopies(objects: readonly JsonObject[]): string {
  return objects.length === 0 ? '' : createHash('sha256').update(canonicalJson(objects)).digest('hex');
}

/**
 * Whether the copies that a cluster should have differ from those last applied or exported. False if the bundle is
 * lost.
 */
export async function areNativeCopiesDue(fleet: Fleet, name: string, cluster: Cluster, view: View): Promise<boolean> {
  const wanted = await unlessLost(wantedNativeCopies(fleet, name, cluster, view));
  return wanted !== undefined && wanted.digest !== (connectionOf(name, cluster).record.backstop ?? '');
}

/** Whether the cluster's last sync has delivered a copy of a mutation that differs from what `view` asks for. */
export async function hasOutdatedMutatingCopy(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  view: View,
): Promise<boolean> {
  // The last sync wrote this pin and the native copies.
  const pin = cluster.routings?.at(-1);
  if (!pin || !connectionOf(name, cluster).record.backstop) return false;

  const mutatingAt = async (at: View): Promise<readonly string[]> => {
    const { objects = [] } = (await unlessLost(wantedNativeCopies(fleet, name, cluster, at))) ?? {};
    return objects.filter(isMutatingCopy).map(canonicalJson);
  };
  const wanted = await mutatingAt(view);
  return (await mutatingAt({ digest: pin.digest, labels: pin.labels ?? {} })).some((copy) => !wanted.includes(copy));
}

/** Throws `InputError` when the API server of a cluster would refuse a native copy for its size. */
export async function refuseLargeNativeCopies(
  fleet: Fleet,
  name: string,
  cluster: Cluster | undefined,
  view: View,
): Promise<void> {
  const kubernetes = cluster?.kubernetes ?? declaredIn(fleet.project, name)?.kubernetes ?? DEFAULT_VERSION;
  // Only a cluster with `mutateFirst` gets copies of mutations.
  const connection = { mutateFirst: true };
  const { objects = [] } = (await unlessLost(wantedNativeCopies(fleet, name, { kubernetes, connection }, view))) ?? {};
  const [excess] = objects.flatMap(exceededLimits);
  if (excess !== undefined)
    throw new InputError(
      `in ${name}, ${excess}: give it fewer exceptions or smaller params, or remove \`postern/native\``,
    );
}

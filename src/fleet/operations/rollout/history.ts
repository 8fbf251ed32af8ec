/** Reads the last revisions of a channel for `postern history`, and finds which policies each of them changed. */

import pMap from 'p-map';
import { allPolicies, type CompiledPolicies, namesPolicy } from '#engine/policy';
import { type JsonObject, stringAt } from '#engine/values';
import { type BundleStore, type Channel, canonicalJson, readRevision, StoreError } from '#runtime/bundle';
import { type Archive, createArchive, unlessLost } from '../bundles/archive.ts';
import { existingChannel } from '../documents/channels.ts';
import { readClusters } from '../documents/clusters.ts';
import { IN_PARALLEL } from '../fleet.ts';
import { changeSign } from './changes.ts';
import { type FleetSuspension, suspensionsIn } from './suspensions.ts';

/**
 * An item of `history -o json`. Fields may be added, but existing ones must keep their names
 * (docs/reference/json.md).
 */
export interface HistoryEntry extends Channel {
  /**
   * The policies that were added, changed or removed: `+ a`, `~ b`, `- c`. A policy also changes with its bindings,
   * params and exceptions. Absent if a bundle is lost.
   */
  readonly policies?: readonly string[];
  /** The suspensions that began during this revision. The oldest entry also has earlier ones that lasted into it. */
  readonly suspensions?: readonly FleetSuspension[];
}

/** The copy of a revision that is damaged, or has no signature of a key that counts today. */
export interface UnreadableRevision {
  readonly revision: number;
  readonly problem: string;
}

/** Reads up to `limit` revisions of a channel, the newest first. Throws `InputError` for an unknown channel. */
export async function readHistory(
  store: BundleStore,
  name: string,
  limit: number,
): Promise<readonly (HistoryEntry | UnreadableRevision)[]> {
  const { channel } = await existingChannel(store, name);
  const archive = createArchive(store);

  // Read one more revision than is shown, to compare the oldest with.
  const numbers = Array.from(
    { length: Math.min(limit, channel.revision - 1) },
    (_, back) => channel.revision - back - 1,
  );
  const readOne = (revision: number) =>
    readRevision(store, name, revision).catch(({ message }: Error) => ({ revision, problem: message }));
  const revisions = [channel, ...(await pMap(numbers, readOne, IN_PARALLEL))];
  const shown = revisions.slice(0, limit).filter((revision) => revision !== undefined);

  const allSuspensions = await suspensionsOf(store, name);

  const entryOf = async (revision: Channel | UnreadableRevision): Promise<HistoryEntry | UnreadableRevision> => {
    if (!isReadable(revision)) return revision;

    const previous = revisions.filter(isReadable).find((other) => other.revision === revision.revision - 1);
    const policies = await unlessLost(changedPolicies(archive, previous, revision));
    const suspensions = allSuspensions.filter((found) => revisionDuring(found, shown.filter(isReadable)) === revision);
    return { ...revision, ...(policies && { policies }), ...(suspensions.length > 0 && { suspensions }) };
  };
  return pMap(shown, entryOf, IN_PARALLEL);
}

/**
 * Reads the suspensions of a channel's clusters. Empty for an account that may not list clusters, such as the
 * function's, so that it still gets the revisions.
 */
async function suspensionsOf(store: BundleStore, name: string): Promise<readonly FleetSuspension[]> {
  try {
    const { clusters } = await readClusters(store);
    return suspensionsIn([...clusters].filter(([, { channel }]) => channel === name));
  } catch (error) {
    if (error instanceof StoreError && error.code === 'denied') return [];
    throw error;
  }
}

function isReadable(revision: Channel | UnreadableRevision | undefined): revision is Channel {
  return revision !== undefined && !('problem' in revision);
}

/**
 * Returns the revision during which a suspension began. If that revision is not in `newestFirst`, it returns the oldest
 * one that the suspension lasted into.
 */
function revisionDuring(
  { since, until, endedAt = until }: FleetSuspension,
  newestFirst: readonly Channel[],
): Channel | undefined {
  // The times of a suspension are rounded down to whole seconds.
  const existedAt = (time: string) => (revision: Channel) => Date.parse(revision.createdAt) < Date.parse(time) + 1000;
  return newestFirst.find(existedAt(since)) ?? newestFirst.findLast(existedAt(endedAt));
}

/** Lists the policies that a revision changed, as `+ a`. `undefined` if the revision before it could not be read. */
async function changedPolicies(
  archive: Archive,
  previous: Channel | undefined,
  revision: Channel,
): Promise<readonly string[] | undefined> {
  if (!previous && revision.revision > 1) return undefined;

  // If the channel's own bundle has stayed, a candidate may have come or gone.
  const isAboutCandidate = previous?.digest === revision.digest;
  const textsIn = async (side: Channel) => {
    const { digest } = isAboutCandidate ? (side.candidate ?? side) : side;
    return policyTexts(await archive.policies(digest));
  };
  const before = previous ? await textsIn(previous) : new Map<string, string>();
  const after = await textsIn(revision);

  return [...new Set([...before.keys(), ...after.keys()])]
    .sort()
    .filter((policy) => before.get(policy) !== after.get(policy))
    .map((policy) => `${changeSign(before.has(policy), after.has(policy))} ${policy}`);
}

/**
 * Maps each policy's name to the JSON of the policy with its bindings, params and exceptions. If a validating and a
 * mutating policy share a name, their texts are joined.
 */
export function policyTexts({
  validating,
  mutating,
  params,
  exceptions = [],
}: CompiledPolicies): ReadonlyMap<string, string> {
  const texts = new Map<string, string>();

  for (const policy of allPolicies({ validating, mutating })) {
    const mayBeBound = (param: JsonObject): boolean =>
      param['kind'] === policy.paramKind?.kind &&
      policy.bindings.some(({ paramRef }) => !paramRef?.name || paramRef.name === stringAt(param, 'metadata', 'name'));
    const ownExceptions = exceptions.filter((exception) => namesPolicy(exception, policy));

    const text = canonicalJson([policy, params.filter(mayBeBound), ownExceptions]);
    texts.set(policy.name, (texts.get(policy.name) ?? '') + text);
  }
  return texts;
}

/** Finds the mutations that a move takes away, and since when their versions have run. */
import type { CompiledPolicies } from '#engine/policy';
import { type Channel, readRevision } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import type { Fleet } from '../fleet.ts';
import { policyTexts } from './history.ts';

/** One version of a mutation, with its bindings and params. */
export interface MutationVersion {
  readonly policy: string;
  readonly text: string;
  /** An exception makes no new version, because the other objects get the same patch as before. */
  readonly textWithExceptions: string;
  readonly selectsClusters: boolean;
}

/** Whoever asks is on call, so the search reads no more revisions than these. */
const MOST_REVISIONS = 50;
/** It also ends after so many in a row without the version. A cancelled canary can precede a version's last return. */
const LONGEST_GAP = 5;

type Sides = Pick<Channel, 'digest' | 'candidate'>;

/** Lists the bound mutations of a revision, also those of its canary. A shadow patches nothing. */
export async function mutationsIn(
  { archive }: Fleet,
  { digest, candidate }: Sides,
): Promise<readonly MutationVersion[]> {
  const digests = candidate && !candidate.shadow ? [digest, candidate.digest] : [digest];
  const bundles = await Promise.all(digests.map((one) => unlessLost(archive.policies(one))));
  return bundles.flatMap((compiled) => (compiled ? versionsIn(compiled) : []));
}

function versionsIn(compiled: CompiledPolicies): readonly MutationVersion[] {
  // A native copy makes the same patches, so asking for one makes no new version.
  const mutating = compiled.mutating
    .filter(({ bindings }) => bindings.length > 0)
    .map(({ backstop: _, ...policy }) => policy);
  const texts = policyTexts({ ...compiled, validating: [], mutating, exceptions: [] });
  const textsWithExceptions = policyTexts({ ...compiled, validating: [], mutating });
  return mutating.map(({ name, bindings }) => ({
    policy: name,
    text: texts.get(name) ?? '',
    textWithExceptions: textsWithExceptions.get(name) ?? '',
    selectsClusters: bindings.some(({ clusterSelector }) => clusterSelector !== undefined),
  }));
}

/**
 * Lists the versions that run before a move, and not after it, or only with other exceptions. Other labels of clusters
 * can take one from some of them.
 */
export async function withdrawnMutations(
  fleet: Fleet,
  before: Sides,
  after: Sides,
  changesLabels: boolean,
): Promise<readonly MutationVersion[]> {
  const [running, staying] = [await mutationsIn(fleet, before), await mutationsIn(fleet, after)];
  const stays = (version: MutationVersion): boolean =>
    staying.some(({ textWithExceptions }) => textWithExceptions === version.textWithExceptions);
  return running.filter((version) => !stays(version) || (changesLabels && version.selectsClusters));
}

export interface FirstRun {
  /** RFC 3339. */
  readonly time: string;
  /** The search has ended at a revision that still has the version, so that may have run earlier. */
  readonly isCut: boolean;
}

/** Finds the first revision of a channel, up to `newest`, that ran one of these versions. Rejects with `StoreError`. */
export async function firstRunOf(
  fleet: Fleet,
  name: string,
  newest: Channel,
  versions: readonly MutationVersion[],
): Promise<FirstRun> {
  let first = newest;
  const oldest = Math.max(newest.revision - MOST_REVISIONS, 1);

  for (let number = newest.revision - 1; number >= Math.max(oldest, first.revision - LONGEST_GAP); number--) {
    const revision = await unlessLost(readRevision(fleet.store, name, number));
    const running = revision ? await mutationsIn(fleet, revision) : [];
    if (revision && versions.some((version) => running.some(isSameVersion(version)))) first = revision;
  }
  return { time: first.createdAt, isCut: first.revision === oldest && oldest > 1 };
}

function isSameVersion({ policy, text }: MutationVersion): (other: MutationVersion) => boolean {
  return (other) => other.policy === policy && other.text === text;
}

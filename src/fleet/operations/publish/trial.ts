/**
 * Compares a channel's candidate with what was published while it ran.
 *
 * A canary or a shadow is often tried from a pull request while other pull requests are merged. A merge that has
 * nothing to do with it must not end it, and neither its promotion nor its rollback may undo that merge.
 */

import { InputError } from '#engine/diagnostics';
import type { BundleStore, Channel } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import { existingChannel, revisionIfKept } from '../documents/channels.ts';
import type { Fleet } from '../fleet.ts';
import { canonicalObjects } from '../rollout/changes.ts';

/**
 * Whether the bundle `digest` has nothing to do with the channel's candidate, so that its sync can keep the candidate.
 * False if the bundle changes an object that the candidate changes too: it is then the merge of the candidate's change,
 * or supersedes that.
 */
export async function isUnrelatedToCandidate(
  { archive, store }: Fleet,
  name: string,
  channel: Channel,
  digest: string,
): Promise<boolean> {
  const { candidate } = channel;
  if (!candidate || candidate.digest === digest) return false;

  const base = await baseOfCandidate(store, name, channel);
  const [baseObjects, candidateObjects, bundleObjects] = await Promise.all(
    [base, candidate.digest, digest].map((bundleDigest) =>
      unlessLost(archive.policies(bundleDigest).then(canonicalObjects)),
    ),
  );
  if (!baseObjects || !candidateObjects || !bundleObjects) return false;

  const changedByCandidate = [...baseObjects.keys(), ...candidateObjects.keys()].filter(
    (key) => baseObjects.get(key) !== candidateObjects.get(key),
  );
  return changedByCandidate.every((key) => bundleObjects.get(key) === baseObjects.get(key));
}

/**
 * Throws `InputError` when the channel has got other policies since its candidate was published, which the candidate
 * lacks.
 */
export async function refuseStaleCandidate(store: BundleStore, name: string): Promise<void> {
  const { channel } = await existingChannel(store, name);
  if ((await baseOfCandidate(store, name, channel)) !== channel.digest)
    throw new InputError(
      `${name} has got other policies since its candidate was published, and a promotion would undo them: merge the candidate's change in Git instead, or add --allow-stale`,
    );
}

/**
 * Returns the digest that the channel itself had when its candidate was published. It walks back to the first revision
 * with that candidate, or as far as the history can be read.
 */
async function baseOfCandidate(store: BundleStore, name: string, channel: Channel): Promise<string> {
  if (!channel.candidate) return channel.digest;
  const before = await revisionIfKept(store, name, channel.revision - 1);
  return before?.candidate?.digest === channel.candidate.digest ? baseOfCandidate(store, name, before) : channel.digest;
}

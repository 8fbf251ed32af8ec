/**
 * Keeps an old checkout, or a re-run of an old job, from undoing newer work. A note in the store has the last published
 * commit. It cannot be part of the revision, because a sync that only changes a cluster's settings makes none.
 *
 * A trial (a canary, a shadow, or any sync of some clusters) often comes from a branch that is never merged. So it has
 * a note of its own, which stops only older commits of the same branch. It becomes the published commit when the
 * candidate is promoted.
 */
import * as v from 'valibot';
import { InputError } from '#engine/diagnostics';
import type { Read } from '#engine/schema';
import { type Checkout, COMMIT, type Commit } from '#fleet/project';
import { isName, readChannel } from '#runtime/bundle';
import { Overtaken } from '../documents/lease.ts';
import { readNote, type StoredNote } from '../documents/notes.ts';
import type { Fleet } from '../fleet.ts';
import { commitOfRevision } from '../older-formats/history.ts';

const TRIAL = v.object({
  commit: COMMIT,
  branch: v.exactOptional(v.string()),
  /** The digest of the candidate. Absent when only settings were tried. */
  candidate: v.exactOptional(v.string()),
  /** The policies had changes that were not committed. */
  isDirty: v.exactOptional(v.literal(true)),
});
type Trial = Read<typeof TRIAL>;

/** Records the commit of this checkout in the store. Call `published` or `tried` before the first change. */
export interface CommitRecorder {
  /** Notes the commit as published. With `keepsTrial`, the candidate stays in the channel, and so does its note. */
  published(keepsTrial?: boolean): Promise<void>;
  /**
   * Notes the commit as that of a trial. `candidate` is the digest of the tried bundle, unless only settings are tried.
   */
  tried(candidate: string | undefined): Promise<void>;
  /**
   * Whether this candidate was tried from work that the checkout does not have: from another branch, or from
   * uncommitted changes at an earlier commit. If not, a checkout that lacks its policies has reverted them.
   */
  isOtherWork(candidate: string): Promise<boolean>;
}

const NO_COMMIT: CommitRecorder = {
  published: async () => undefined,
  tried: async () => undefined,
  isOtherWork: async () => false,
};

/**
 * Checks that this checkout has the commit from which the channel was last published, and returns the means to record
 * its own. Throws `InputError` if it lacks that commit or Git cannot tell, unless `allowStale` is set.
 */
export async function requirePublishedCommit(
  fleet: Fleet,
  channel: string,
  allowStale = false,
): Promise<CommitRecorder> {
  const checkout = await fleet.checkout().catch((error: unknown) => (allowStale ? undefined : refuseGitFailure(error)));
  if (!checkout || !isName(channel)) return NO_COMMIT;

  const { head, branch } = checkout;
  const [note, trial] = await readNotes(fleet, channel);
  const missing = allowStale ? undefined : await missingCommit(fleet, channel, checkout, note.value, trial.value);
  if (missing)
    throw new InputError(
      `this checkout lacks the commit ${missing.id.slice(0, 12)}, from which ${channel} was last published, and would undo it: pull or merge it first, or add --allow-stale`,
    );

  const tried = async (candidate: string | undefined): Promise<void> => {
    if (trial.value?.commit.id === head.id && trial.value.candidate === candidate) return;
    const isDirty = candidate !== undefined && (await fleet.origin()).commit?.endsWith('-dirty');
    await replaceNote(channel, trial, {
      commit: head,
      ...(branch && { branch }),
      ...(candidate && { candidate }),
      ...(isDirty && { isDirty }),
    });
  };

  return {
    tried,
    async isOtherWork(candidate) {
      const { value } = trial;
      if (value?.candidate !== candidate || value.commit.id === head.id) return false;
      return value.isDirty === true || !(await checkout.has(value.commit).catch(refuseGitFailure));
    },
    async published(keepsTrial = false) {
      if (note.value?.id !== head.id) await replaceNote(channel, note, head);
      // End the trial, by replacing its note with one of this commit that has no candidate.
      if (trial.value && !keepsTrial) await tried(undefined);
    },
  };
}

/**
 * Notes the commit of a candidate's trial as the published one. Call it before the candidate is promoted: from then on,
 * all clusters run the work of that commit.
 */
export async function recordPromotion(fleet: Fleet, channel: string, candidate: string): Promise<void> {
  const [note, { value: trial }] = await readNotes(fleet, channel);
  if (trial?.candidate === candidate) await replaceNote(channel, note, trial.commit);
}

/**
 * Returns the commit that a sync from this checkout would undo, if any. That is the published commit if the checkout
 * lacks it. It is the trial's commit if the checkout is an ancestor of that on the same branch, unless the trial's
 * candidate has been dropped since.
 */
async function missingCommit(
  fleet: Fleet,
  channel: string,
  checkout: Checkout,
  recorded: Commit | undefined,
  trial: Trial | undefined,
): Promise<Commit | undefined> {
  const published = recorded ?? (await commitOfRevision(fleet.store, channel));
  if (published && !(await checkout.has(published).catch(refuseGitFailure))) return published;

  // A checkout without a branch, as with a detached HEAD, counts as being on that of the trial.
  const { head, branch = trial?.branch } = checkout;
  const isBehindTrial = trial && branch === trial.branch && trial.commit.ancestors.includes(head.id);
  if (!isBehindTrial) return undefined;

  const { candidate } = (await readChannel(fleet.store, channel))?.channel ?? {};
  const wasDropped = trial.candidate !== undefined && trial.candidate !== candidate?.digest;
  return wasDropped ? undefined : trial.commit;
}

function refuseGitFailure(error: unknown): never {
  if (!(error instanceof InputError)) throw error;
  throw new InputError(
    `Git fails, so postern cannot tell whether this checkout is stale: ${error.message}. Fix that, or add --allow-stale`,
  );
}

function readNotes({ store }: Fleet, channel: string): Promise<readonly [StoredNote<Commit>, StoredNote<Trial>]> {
  return Promise.all([readNote(store, `commits/${channel}`, COMMIT), readNote(store, `trials/${channel}`, TRIAL)]);
}

async function replaceNote<Value>(channel: string, note: StoredNote<Value>, value: Value): Promise<void> {
  if (!(await note.replace(value)))
    throw new Overtaken(`somebody else published ${channel} at the same time; try again`);
}

/**
 * Finds the changes with which a new revision would undo a rollback. A rollback changes the store and not Git. The next
 * command must not undo it by accident, not even with an unrelated commit.
 */
import { InputError } from '#engine/diagnostics';
import type { BundleStore, Channel } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import { revisionIfKept } from '../documents/channels.ts';
import type { Fleet } from '../fleet.ts';
import { rollbacksOf } from '../older-formats/history.ts';
import { canonicalObjects } from '../rollout/changes.ts';
import { labelsText, type Side, sideView } from '../rollout/views.ts';
import type { Intent, MoveTarget } from './intent.ts';
import type { ChannelMember } from './members.ts';

/** A move would undo a rollback. A sync and `connect` go on after this error, with what the channel has. */
export class UndoesRollback extends InputError {}

/** How many rollbacks, and how many withdrawn bundles, a revision remembers. */
const MOST_KEPT = 16;

/**
 * Names the objects and labels with which `next` would undo a rollback of the channel. For example, if a rollback took
 * back a change of the policy `a`, and `next` still has that change, the result has `ValidatingAdmissionPolicy a`. A
 * corrected `a` does not count. With `isFirstOnly`, neither does a change that the channel has had again since that
 * rollback.
 */
export async function rolledBackIn(
  { store, archive }: Fleet,
  name: string,
  channel: Channel,
  next: Side,
  members: readonly ChannelMember[],
  isFirstOnly: boolean,
): Promise<readonly string[]> {
  const rollbacks = await rollbacksOf(store, name, channel);
  if (rollbacks.length === 0) return [];

  // Maps the name of each object, and of each cluster's labels, to a text that can be compared.
  const contentOf = async (side: Side | undefined): Promise<ReadonlyMap<string, string> | undefined> => {
    const compiled = side && (await unlessLost(archive.policies(side.digest)));
    if (!compiled) return undefined;
    const labels = members.map(
      (member) =>
        [`the labels of ${member.name}`, labelsText(sideView(side, member.name, member.first).labels)] as const,
    );
    return new Map([...canonicalObjects(compiled), ...labels]);
  };

  // Find what this revision would change.
  const present = await contentOf(channel);
  const wanted = await contentOf(next);
  const changed = [...(present?.keys() ?? []), ...(wanted?.keys() ?? [])].filter(
    (key) => present?.get(key) !== wanted?.get(key),
  );

  const withoutRepeated = async (keys: readonly string[], rollback: number): Promise<readonly string[]> => {
    let remaining = keys;
    for (let revision = rollback + 1; revision < channel.revision && remaining.length > 0; revision++) {
      const content = await contentOf(await revisionIfKept(store, name, revision));
      if (content) remaining = remaining.filter((key) => content.get(key) !== wanted?.get(key));
    }
    return remaining;
  };

  // Keep the changes that bring back what a rollback took away.
  const found = new Set<string>();
  for (const revision of rollbacks) {
    // `revision` is the rollback itself, so the one before it has what was taken back.
    const before = await revisionIfKept(store, name, revision - 1);
    const rollback = revision === channel.revision ? channel : await revisionIfKept(store, name, revision);
    const restored = await contentOf(rollback);
    for (const side of withdrawnSides(channel, before)) {
      const withdrawn = await contentOf(side);
      const bringsBack = (key: string): boolean => {
        // If nothing shows what was withdrawn, any change may bring it back, so all count: with `isFirstOnly`, until
        // the channel has got other policies.
        if (!withdrawn) return !isFirstOnly || rollback?.digest === channel.digest;
        const text = wanted?.get(key);
        return text === withdrawn.get(key) && text !== restored?.get(key);
      };
      const keys = changed.filter(bringsBack);
      for (const key of isFirstOnly ? await withoutRepeated(keys, revision) : keys) found.add(key);
    }
  }
  return [...found].sort();
}

/**
 * Lists the bundles that a rollback took back from the revision `before`. If that revision cannot be read, as after a
 * change of the signing key, the channel still names them. `undefined` stands for one that is not known.
 */
function withdrawnSides(channel: Channel, before: Channel | undefined): readonly (Side | undefined)[] {
  if (before) return before.candidate ? [before, before.candidate] : [before];
  return channel.withdrawn?.length ? channel.withdrawn.map((digest) => ({ ...channel, digest })) : [undefined];
}

/**
 * Returns what the next revision remembers of rollbacks: their revision numbers, for `rolledBackIn`, and the digests of
 * the bundles that they took back, which no retired routing may serve.
 */
export async function rollbackFields(
  store: BundleStore,
  intent: Intent,
  { found, content, restored }: MoveTarget,
): Promise<Pick<Channel, 'rollbacks' | 'withdrawn'>> {
  if (!found) return {};
  const { channel } = found;
  const digestsOf = ({ digest, candidate }: MoveTarget['content']): readonly string[] =>
    candidate ? [digest, candidate.digest] : [digest];

  const earlier =
    intent.kind === 'publish' && intent.settlesRollbacks ? [] : await rollbacksOf(store, intent.channel, channel);

  const withdrawn = new Set([...(channel.withdrawn ?? []), ...(restored ? digestsOf(channel) : [])]);
  withdrawn.delete(content.digest);
  return {
    rollbacks: [...earlier, ...(restored ? [channel.revision + 1] : [])].slice(-MOST_KEPT),
    withdrawn: [...withdrawn].slice(-MOST_KEPT),
  };
}

/**
 * Lets a channel forget the rollbacks that a revision undoes. Only a sync clears the whole list, so a channel that gets
 * its policies by `publish` or `promote` would warn of a change for good, long after somebody has chosen to have it.
 */
import { unlessLost } from '../bundles/archive.ts';
import { revisionIfKept } from '../documents/channels.ts';
import type { Fleet } from '../fleet.ts';
import type { Side } from '../rollout/views.ts';
import type { ChannelMember } from './members.ts';
import { rolledBackIn } from './rolled-back.ts';

/** Returns the `rollbacks` of a channel without those of which `next` brings back every change. */
export async function withoutUndoneRollbacks(
  fleet: Fleet,
  name: string,
  rollbacks: readonly number[],
  next: Side,
  members: readonly ChannelMember[],
): Promise<readonly number[]> {
  const { store, archive } = fleet;

  const isUndone = async (revision: number): Promise<boolean> => {
    const rollback = await revisionIfKept(store, name, revision);
    const before = await revisionIfKept(store, name, revision - 1);
    if (!rollback || !before) return false;

    const withdrawn = before.candidate ? [before, before.candidate] : [before];
    const bundles = await Promise.all(
      [rollback, ...withdrawn].map(({ digest }) => unlessLost(archive.policies(digest))),
    );
    if (bundles.includes(undefined)) return false;

    const changesIn = (side: Side) => rolledBackIn(fleet, name, { ...rollback, rollbacks: [revision] }, side, members);
    const takenAway = (await Promise.all(withdrawn.map(changesIn))).flat();
    const broughtBack = await changesIn(next);
    return takenAway.length > 0 && takenAway.every((change) => broughtBack.includes(change));
  };

  const undone = await Promise.all(rollbacks.map(isUndone));
  return rollbacks.filter((_, index) => !undone[index]);
}

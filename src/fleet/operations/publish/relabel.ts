/**
 * Plans a revision that changes only the labels of a channel's clusters, and keeps its bundle. A sync does that for
 * each existing channel but the project's, because those get new policies only by `postern promote`.
 */
import type { SyncDelivery } from '#fleet/project';
import type { Channel } from '#runtime/bundle';
import type { Fleet } from '../fleet.ts';
import { syncCommand } from '../hints.ts';
import { lostDenials } from '../rollout/gains.ts';
import { isSameLabels, wantedView } from '../rollout/views.ts';
import type { Intent } from './intent.ts';
import type { ChannelMember } from './members.ts';
import { type MovePlan, planMove } from './move.ts';
import { UndoesRollback } from './rolled-back.ts';

export interface RelabelOptions {
  readonly command: 'sync' | 'connect';
  /** `--allow-any-loss`: a cluster may lose Deny bindings through its new labels. */
  readonly allowAnyLoss?: boolean;
  /** `--republish`: gives clusters their declared labels even if a rollback took those back. */
  readonly republishes?: boolean;
  /** How the project delivers, which decides the command that a message names. */
  readonly delivery: SyncDelivery;
  /** The bundle of the checkout, which this channel gets only with a later promotion. */
  readonly bundle?: { readonly digest: string };
}

export interface ChannelPlan {
  /** The channel stays as it is if this is absent, or has `isUnchanged`. */
  readonly move?: MovePlan;
  /** Why the channel does not get what the repository has. */
  readonly withheld?: string;
  readonly warnings?: readonly string[];
}

/**
 * Plans a revision that gives clusters their declared labels. It is withheld if it would undo a rollback. Throws
 * `InputError`.
 */
export async function planRelabel(
  fleet: Fleet,
  name: string,
  channel: Channel,
  members: readonly ChannelMember[],
  { command, allowAnyLoss = false, republishes = false, bundle, delivery }: RelabelOptions,
): Promise<ChannelPlan> {
  const clusters: string[] = [];
  const warnings: string[] = [];

  for (const { name: cluster, first, declared: labels } of members) {
    const present = wantedView(channel, cluster, first);
    if (!labels || isSameLabels(present.labels, labels)) continue;

    // One commit can rename a label together with the selectors that use it. This channel still has the old selectors,
    // so the new label would cost the cluster its Deny bindings. It gets the label only if it would lose the same
    // bindings with the checkout's bundle too, which shows that the loss is meant.
    const lost = await lostDenials(fleet, present, { ...present, labels });
    const lostWithCheckout = bundle ? await lostDenials(fleet, present, { digest: bundle.digest, labels }, true) : lost;
    if (lost.every((binding) => lostWithCheckout.includes(binding))) clusters.push(cluster);
    else
      warnings.push(
        `${cluster}: it keeps its old labels until \`postern promote\` gives ${name} the selectors for the new ones`,
      );
  }
  if (clusters.length === 0) return { warnings };

  const intent = { kind: 'relabel', channel: name, command, clusters, allowAnyLoss, republishes } as const;
  return { warnings, ...(await planOrWithhold(fleet, intent, delivery)) };
}

/** Plans a move. If it would undo a rollback, the result has no move, and says how to go on. Throws `InputError`. */
export async function planOrWithhold(fleet: Fleet, intent: Intent, delivery: SyncDelivery): Promise<ChannelPlan> {
  try {
    return { move: await planMove(fleet, intent) };
  } catch (error) {
    if (!(error instanceof UndoesRollback)) throw error;
    const sync = syncCommand(fleet.project, delivery, '--republish');
    return { withheld: `${error.message}: revert the change in Git, or publish it again with ${sync}` };
  }
}

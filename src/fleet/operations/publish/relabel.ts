/**
 * Plans a revision that changes only the labels of a channel's clusters, and keeps its bundle. A sync does that for
 * each existing channel but the project's, because those get new policies only by `postern promote`.
 */
import { someOf } from '#authoring/output';
import type { SyncDelivery } from '#fleet/project';
import type { Channel } from '#runtime/bundle';
import type { Fleet } from '../fleet.ts';
import { syncCommand } from '../hints.ts';
import { lostDenials } from '../rollout/gains.ts';
import { isSameLabels, wantedView } from '../rollout/views.ts';
import { type ChannelMember, labelsAfter } from './members.ts';
import { type MovePlan, planMove } from './move.ts';
import { rolledBackIn } from './rolled-back.ts';

export interface RelabelOptions {
  /** `--allow-any-loss`: a cluster may lose Deny bindings through its new labels. */
  readonly allowRemoval?: boolean;
  /** `--republish`: gives clusters their declared labels even if a rollback took those back. */
  readonly republishes?: boolean;
  /** For the command that a message names. */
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
  { allowRemoval = false, republishes, bundle, delivery }: RelabelOptions,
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

  const next = { digest: channel.digest, labels: labelsAfter(channel, members, clusters) };
  const rolledBack = republishes ? [] : await rolledBackIn(fleet, name, channel, next, members);
  if (rolledBack.length > 0)
    return { warnings, withheld: withheldText(name, rolledBack, syncCommand(fleet.project, delivery, '--republish')) };
  return { warnings, move: await planMove(fleet, { kind: 'relabel', channel: name, clusters, allowRemoval }) };
}

/** Says why a change was not published, and how to go on. `sync` is from `syncCommand`, with the flag `--republish`. */
export function withheldText(channel: string, rolledBack: readonly string[], sync: string): string {
  return `${channel} has rolled back ${someOf(rolledBack, 'objects')}: revert the change in Git, or publish it again with ${sync}`;
}

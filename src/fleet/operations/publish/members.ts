/** The clusters of a channel, and the labels that its next revision gives them. */
import type { Labels } from '#engine/kubernetes';
import type { Project } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { declaredIn } from '../documents/connection.ts';
import { firstLabels, isSameLabels, labelsText, type Side, sideView } from '../rollout/views.ts';

export interface ChannelMember {
  readonly name: string;
  /** Its labels in revisions that list none for it: those with which it joined the channel, or will join it. */
  readonly first: Labels;
  /** Its labels in postern.yaml. Absent unless that declares the cluster for this channel. */
  readonly declared: Labels | undefined;
}

/** Returns the clusters that follow the channel, and those that will after a sync, sorted by name. */
export function channelMembers(
  project: Project,
  channel: string,
  clusters: ReadonlyMap<string, Cluster>,
): readonly ChannelMember[] {
  const names = [...new Set([...clusters.keys(), ...Object.keys(project.clusters)])].sort();

  return names.flatMap((name) => {
    const settings = declaredIn(project, name);
    const isDeclaredHere = settings && (settings.channel ?? project.channel) === channel;
    const declared = isDeclaredHere ? (settings.labels ?? {}) : undefined;

    const cluster = clusters.get(name);
    if (cluster?.channel === channel) return [{ name, first: firstLabels(name, cluster), declared }];
    return declared ? [{ name, first: declared, declared }] : [];
  });
}

/**
 * Returns each member's labels for the next revision. Those in `relabelled` get their declared labels, and the others
 * keep what they have in `side`. That is the channel or its candidate, and is absent for a new channel.
 */
export function labelsAfter(
  side: Side | undefined,
  members: readonly ChannelMember[],
  relabelled: readonly string[] = [],
): NonNullable<Side['labels']> {
  return members.map(({ name, first, declared }) => {
    if (declared && relabelled.includes(name)) return { cluster: name, labels: declared };
    return { cluster: name, labels: side ? sideView(side, name, first).labels : first };
  });
}

/**
 * One line for each member with other labels: `~ labels of prod: env=prod to none`. `planMove` also decides by these
 * lines whether labels have changed, so no change may be left out.
 */
export function labelChanges(before: Side, after: Side, members: readonly ChannelMember[]): readonly string[] {
  return members.flatMap(({ name, first }) => {
    const [old, current] = [before, after].map((side) => sideView(side, name, first).labels);
    return isSameLabels(old, current) ? [] : [`~ labels of ${name}: ${labelsText(old)} to ${labelsText(current)}`];
  });
}

/**
 * Works out which view a revision gives a cluster. A revision stores the clusters' labels beside its bundle, so a
 * change of labels is published, and rolled back, like a change of policies.
 */

import { InputError } from '#engine/diagnostics';
import type { Labels } from '#engine/kubernetes';
import { type CompiledPolicies, paramConflicts } from '#engine/policy';
import { type Channel, type Cluster, canonicalJson, isCanary } from '#runtime/bundle';
import type { View } from '../bundles/archive.ts';
import { connectionOf } from '../documents/connection.ts';

/** A bundle and the clusters' labels for it. A revision has its own side, and a second one if it has a candidate. */
export type Side = Pick<Channel, 'digest' | 'labels'>;

/**
 * Returns the view that a cluster should run: the candidate's if it is in the canary, and otherwise the channel's own.
 * `first` is from `firstLabels`, and applies if the revision lists no labels for the cluster.
 */
export function wantedView(channel: Side & Pick<Channel, 'candidate'>, name: string, first: Labels): Required<View> {
  const { labels } = sideView(channel, name, first);
  const { candidate } = channel;
  return candidate && isCanary(channel, name) ? sideView(candidate, name, labels) : { digest: channel.digest, labels };
}

/** Returns a cluster's view of one side. `first` applies if the side lists no labels for the cluster. */
export function sideView({ digest, labels }: Side, name: string, first: Labels): Required<View> {
  return { digest, labels: labels?.find(({ cluster }) => cluster === name)?.labels ?? first };
}

/**
 * Returns the labels with which a cluster joined its channel. Joining makes no revision, so they apply until a revision
 * lists the cluster.
 */
export function firstLabels(name: string, cluster: Cluster): Labels {
  const { record, labels = {} } = connectionOf(name, cluster);
  return record.firstLabels ?? labels;
}

export function isSameView(first: View, other: View): boolean {
  return first.digest === other.digest && isSameLabels(first.labels, other.labels);
}

export function isSameLabels(first: Labels = {}, other: Labels = {}): boolean {
  return canonicalJson(first) === canonicalJson(other);
}

/**
 * Formats labels as `env=prod,ring=1`, or as `none`. Plans and guards compare these texts, so they must differ exactly
 * when the labels do.
 */
export function labelsText(labels: Labels = {}): string {
  return (
    Object.entries(labels)
      .map((label) => label.join('='))
      .sort()
      .join(',') || 'none'
  );
}

/** Throws `InputError` when two params of one name apply to a cluster. */
export function refuseConflicts(compiled: CompiledPolicies, name: string, labels: Labels): void {
  const [conflict] = paramConflicts(compiled, labels);
  if (conflict !== undefined)
    throw new InputError(`${conflict} to the cluster \`${name}\`: narrow one of the two selectors`);
}

/** A revision is a bundle and the labels by which each cluster sees it. */

import { InputError } from '#engine/diagnostics';
import type { Labels } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { paramConflicts } from '#engine/policy';
import { type Channel, type Cluster, canonicalJson, isCanary } from '#runtime/bundle';
import type { View } from '../bundles/archive.ts';
import { connectionOf } from '../documents/connection.ts';

/** The stable part of a revision, or its candidate. */
export type Side = Pick<Channel, 'digest' | 'labels'>;

/** What a cluster should run. `first` are its labels in a revision that does not name it (`firstLabels`). */
export function wantedView(channel: Side & Pick<Channel, 'candidate'>, name: string, first: Labels): Required<View> {
  const { labels } = sideView(channel, name, first);
  const { candidate } = channel;
  return candidate && isCanary(channel, name) ? sideView(candidate, name, labels) : { digest: channel.digest, labels };
}

export function sideView({ digest, labels }: Side, name: string, first: Labels): Required<View> {
  return { digest, labels: labels?.find(({ cluster }) => cluster === name)?.labels ?? first };
}

/** The labels with which a cluster joined its channel. Joining makes no revision. */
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

/** Formats labels as `env=prod,ring=1`, or as `none`. */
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

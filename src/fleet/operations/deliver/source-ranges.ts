/**
 * Takes back new `sourceRanges`, the addresses from which the function accepts a cluster's calls, after a failed probe.
 * They take effect as soon as the cluster's document is stored, also for the webhooks in use. So wrong ones would lock
 * the API server out. Only a sync that applies the webhooks itself does this (`apply.ts`); an export does not.
 */

import type { Cluster } from '#runtime/bundle';
import { rangesText } from '../diff/settings.ts';
import { changeCluster } from '../documents/clusters.ts';
import type { Fleet } from '../fleet.ts';
import type { Plan } from '../plan/plan.ts';

/** Whether a plan sets or changes source ranges. Removing them does not count, since that locks nobody out. */
export function hasNewRanges({ before, document }: Plan): boolean {
  return document.sources !== undefined && rangesText(before) !== rangesText(document);
}

/** Restores the ranges that the stored `cluster` had before the plan. Returns what to add to the probe's failure. */
export async function restoreRanges(fleet: Fleet, plan: Plan, cluster: Cluster): Promise<string> {
  if (!plan.before || !hasNewRanges(plan)) return '';

  // The document has the ranges twice: `sources` for the function, and `connection.sourceRanges` for the next plan.
  const { sources } = plan.before;
  const { sources: _, connection: { sourceRanges: __, ...connection } = {}, ...rest } = cluster;
  await changeCluster(fleet.store, plan.request.name, cluster, {
    ...rest,
    ...(sources && { sources }),
    connection: { ...connection, ...(sources && { sourceRanges: sources.ranges }) },
  });
  return '; its new source ranges were taken back';
}

/** What the first page says above its table: whether the fleet is well, and what to do next. */
import { someOf } from '#authoring/output/some-of.ts';
import { plural } from '#engine/values';
import type { MatrixRow } from '#fleet/operations';
import { hasKnownFault } from '#fleet/operations/health/known-fault.ts';
import { standingNotes } from '#fleet/report/standing-tables.ts';
import { outageLines, reasonLines } from '#fleet/report/status-words.ts';
import { type Audits, byUrgency } from './matrix.ts';
import type { CheckedFleet } from './replies.ts';

export interface Headline {
  readonly tone: 'good' | 'warn' | 'bad' | 'none';
  readonly text: string;
}

/**
 * Sums up the fleet in one line. It is `good` only if `postern status` would exit with 0, a probe has shown that each
 * cluster enforces its revision, and the policy files are published and promoted.
 */
export function headlineOf(fleet: CheckedFleet): Headline {
  const { channels, clusters: all, healthy, unpublished } = fleet;
  const clusters = all.filter(({ removed }) => !removed);
  const share = ({ length }: readonly MatrixRow[]): string => `${length} of ${plural(clusters.length, 'cluster')}`;
  const faulty = clusters.filter(hasKnownFault);
  if (faulty.length > 0) {
    const tone = faulty.every(({ state }) => state === 'pending') ? 'warn' : 'bad';
    return { tone, text: `${share(faulty)} ${faulty.length === 1 ? 'needs' : 'need'} attention` };
  }
  if (Object.values(channels).some((channel) => 'problem' in channel))
    return { tone: 'bad', text: 'A channel cannot be read' };
  if (clusters.length === 0) return { tone: 'none', text: 'No cluster is connected yet' };
  const unverified = clusters.filter(({ state }) => state === 'not verified');
  if (unverified.length > 0) return { tone: 'warn', text: `${share(unverified)} could not be verified` };
  if (!healthy) return { tone: 'bad', text: 'The fleet needs attention' };
  if (unpublished) {
    const fault = unpublished.changes.length > 0 ? 'differ from what is published' : 'cannot be compared with it';
    return { tone: 'warn', text: `Each cluster enforces its revision, but the policy files ${fault}` };
  }
  if (duePromotions(fleet).length > 0)
    return { tone: 'warn', text: 'Each cluster enforces its revision, but a change waits for a promotion' };
  return { tone: 'good', text: 'The fleet is well: each cluster enforces its revision' };
}

export interface DuePromotion {
  readonly from: string;
  readonly to: string;
  /** The sentence among the next steps. */
  readonly step: string;
}

/** Finds the channels with clusters that lack a later change of the project's own. A sync does not move them. */
export function duePromotions({ channels, clusters, ownChannel: from = '' }: CheckedFleet): readonly DuePromotion[] {
  const own = channels[from];
  if (!own || 'problem' in own) return [];

  return Object.entries(channels).flatMap(([to, channel]) => {
    const names = clusters.filter((row) => row.channel === to && !row.removed).map(({ name }) => name);
    const isBehind = !('problem' in channel) && channel.digest !== own.digest && channel.createdAt <= own.createdAt;
    if (!isBehind || names.length === 0) return [];

    const step = `the channel ${to}, of ${someOf(names, 'clusters')}, lacks the last change of ${from}: \`postern promote ${from} ${to}\` delivers it`;
    return [{ from, to, step }];
  });
}

function faultyAudits(audits: Audits | undefined): Audits['clusters'] {
  return audits?.clusters.filter(({ state }) => state !== 'off' && state !== 'current') ?? [];
}

/** The most urgent first. Commands are in backticks. */
export function nextSteps(fleet: CheckedFleet, audits: Audits | undefined): readonly string[] {
  const { channels, clusters, reminders, advice, unpublished } = fleet;
  return [
    ...(Object.keys(channels).length === 0
      ? ['no channel yet, or the store is gone; `postern status` says how to make one']
      : []),
    ...Object.entries(channels).flatMap(([name, one]) => ('problem' in one ? `channel ${name}: ${one.problem}` : [])),
    ...(clusters.length === 0 ? ['add a cluster with `postern join`'] : []),
    ...(advice === undefined ? [] : [advice]),
    ...reasonLines(byUrgency(clusters)),
    ...outageLines(clusters.filter(({ fix }) => fix !== undefined)),
    ...(unpublished ? [unpublished.summary] : []),
    ...duePromotions(fleet).map(({ step }) => step),
    ...reminders,
    ...standingNotes({ clusters: faultyAudits(audits) }),
  ];
}

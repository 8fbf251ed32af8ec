/** Whether the function has fresh facts of a cluster. */

import { age, oneLine } from '#authoring/output';
import type { Cluster } from '#runtime/bundle';
import { holdsScope, REFUSED_SNAPSHOT } from '#runtime/facts';
import { MAX_SKEW_MS } from '#runtime/serve';
import { iso } from '../documents/channels.ts';
import { connectionOf } from '../documents/connection.ts';
import { providedScope } from '../facts/send.ts';
import { CHECK_FILES, NO_SENDER_FIX, OLD_FACTS_RUNBOOK, SENDER_LOGS, silentSenderFix } from '../hints.ts';
import type { Installed } from '../objects/installed.ts';
import { isRecent } from '../observe/by-sender.ts';
import type { SnapshotState } from '../observe/observation.ts';
import { isStale } from '../observe/snapshot.ts';
import type { ObservedCluster } from './cluster-state.ts';
import { failing, type Problem } from './condition.ts';
import { readersText, sourceProblems, withNextStep } from './source-problems.ts';

const CLOCK_FIX = `Correct a wrong clock, and then wait a minute for the sender's next snapshot ${OLD_FACTS_RUNBOOK}`;

/**
 * Returns the first problem with a cluster's facts, or `undefined` if there is none. The checks of the snapshot come
 * first, if the cluster needs facts, and then what the function itself has reported to the probe.
 */
export function factsProblem(state: ObservedCluster): Problem | undefined {
  const { name, cluster, observed, fix } = state;
  // The more specific checks come first: `uploadProblem` explains a snapshot that `snapshotProblem` only calls stale.
  const problem = needsFacts(name, cluster, observed.installed)
    ? (refusalProblem(state) ??
      uploadProblem(state) ??
      snapshotProblem(state, observed.snapshot) ??
      futureProblem(state) ??
      sourcesProblem(state) ??
      gapProblem(state))
    : undefined;
  if (problem !== undefined) return failing(problem);

  const { facts } = observed.probed?.kind === 'answered' ? observed.probed.report : {};
  if (facts === undefined) return undefined;
  const cause = cluster.facts?.source === 'live' ? `; after a new address, certificate or token, ${fix}` : '';
  return failing(`the function lacks facts: ${facts}${readersText(facts, state.sourceReaders)}${cause}`);
}

/**
 * Why the function cannot use the stored snapshot, with the fix. A sync with access sends a new snapshot whenever this
 * returns a reason (deliver/apply.ts).
 */
export function snapshotProblem(
  { name, cluster, now }: Pick<ObservedCluster, 'name' | 'cluster' | 'now'>,
  snapshot: SnapshotState | undefined,
): string | undefined {
  if (!snapshot) return undefined;
  const { hasSender, unwritten } = connectionOf(name, cluster).record;
  const fix = hasSender ? SENDER_LOGS : NO_SENDER_FIX;
  if (snapshot.kind === 'missing')
    return `its facts are missing: ${fix}${hasSender && unwritten ? `, but ${CHECK_FILES}` : ''}`;
  if (snapshot.kind === 'unusable') return snapshot.reason;
  if (snapshot.failure !== undefined) return `its sender cannot renew its facts: ${oneLine(snapshot.failure)}`;
  if (isStale(snapshot.time, cluster, now))
    return `its facts are stale, ${age(iso(snapshot.time), now)} old: ${hasSender ? silentSenderFix(name, cluster) : fix} ${OLD_FACTS_RUNBOOK}`;
  return undefined;
}

/**
 * Reports that the function refuses the stored snapshot. An instance keeps its newer facts until a snapshot has a later
 * date, which the next one from a writer with a correct clock has.
 */
function refusalProblem({ observed: { probed } }: ObservedCluster): string | undefined {
  const facts = probed?.kind === 'answered' ? probed.report.facts : undefined;
  if (!facts?.startsWith(REFUSED_SNAPSHOT)) return undefined;

  const [refusal = ''] = facts.split(';');
  return `${oneLine(refusal)}. The store was restored, or the sender's clock is behind the function's. ${CLOCK_FIX}`;
}

/**
 * Reports a snapshot that is dated in the future. A new instance treats it as current until that date has passed, even
 * if the sender has stopped.
 */
function futureProblem({ now, observed: { snapshot } }: ObservedCluster): string | undefined {
  if (snapshot?.kind !== 'stored' || snapshot.time <= now + MAX_SKEW_MS) return undefined;
  return `its facts are dated ${iso(snapshot.time)}, in the future, so their age is unknown. The clock of the sender is ahead, or that of this machine is behind. ${CLOCK_FIX}`;
}

/** Reports a stale snapshot whose sender still reports. That sender is running, and says why its uploads fail. */
function uploadProblem({ cluster, now, observed: { snapshot, sender, probed } }: ObservedCluster): string | undefined {
  const failure = probed?.kind === 'answered' ? sender?.failures.snapshot : undefined;
  if (failure === undefined || snapshot?.kind !== 'stored' || snapshot.failure !== undefined) return undefined;
  if (!isStale(snapshot.time, cluster, now)) return undefined;
  return `its facts are stale, ${age(iso(snapshot.time), now)} old, because its sender fails: ${oneLine(failure)} ${OLD_FACTS_RUNBOOK}`;
}

/** Reports the problems of single sources in the stored snapshot. */
function sourcesProblem({
  cluster,
  observed: { snapshot },
  now,
  sourceReaders,
  fix,
}: ObservedCluster): string | undefined {
  if (snapshot?.kind !== 'stored' || cluster.facts?.source !== 'snapshot') return undefined;

  const context = { now, maxAgeSeconds: cluster.facts.maxAgeSeconds, readers: sourceReaders, fix };
  return snapshot.sources.flatMap((source) => sourceProblems(source, context)).join('; ') || undefined;
}

/**
 * Reports a snapshot that lacks facts which the installed routings need. A sender leaves out what it may no longer
 * read, and its last probe can be older than that, so the probe need not show the gap.
 */
function gapProblem({
  name,
  cluster,
  observed: { snapshot, installed, sender },
  fix,
}: ObservedCluster): string | undefined {
  if (snapshot?.kind !== 'stored' || !snapshot.scope || sender?.failures.snapshot === undefined) return undefined;
  const inUse = (cluster.routings ?? []).filter(({ routing }) => installed?.routings.includes(routing));
  if (holdsScope(snapshot.scope, providedScope(inUse, connectionOf(name, cluster).secretParams))) return undefined;
  return `the function lacks facts, because its sender cannot read them: ${withNextStep(sender.failures.snapshot, fix)}`;
}

/** Whether nothing is known to renew the snapshot that a cluster needs. It can still be fresh, as just after a sync. */
export function lacksSender({ name, cluster, observed, now }: ObservedCluster): boolean {
  const { installed, sender, snapshot, reported } = observed;
  if (cluster.facts?.source !== 'snapshot' || !needsFacts(name, cluster, installed)) return false;

  const isWatched = snapshot?.kind === 'stored' && snapshot.delayMs !== undefined;
  const reports = reported?.isSilent === false || (sender !== undefined && isRecent(sender.time, now));
  return !connectionOf(name, cluster).record.hasSender && !isWatched && !reports;
}

/**
 * Whether a cluster needs facts at all. An export keeps old routings, and with them a source of facts. So only three
 * kinds of routing count: the newest, those in use, and a `legacy` one, for URLs of store format 1 that name no
 * routing. `installed` are the cluster's webhooks, if they were read. A document without routings is assumed to need
 * facts.
 */
export function needsFacts(name: string, cluster: Cluster, installed?: Installed): boolean {
  const { routings } = cluster;
  const inUse = installed?.routings ?? [connectionOf(name, cluster).record.applied];
  if (!routings) return true;

  const relevantIds = [routings.at(-1)?.routing, ...inUse];
  return routings.some((pin) => pin.facts && (pin.legacy || relevantIds.includes(pin.routing)));
}

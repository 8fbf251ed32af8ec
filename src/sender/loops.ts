/**
 * The sender's three loops, which send the snapshot, the result of a probe, and the audit. Each takes a turn at a
 * regular interval. The first two also watch objects of the cluster, and take a turn soon after a change.
 *
 * A "turn" is one call of a loop's `send`. `keepSending` at the end of this file is the loop, and `run.ts` starts all
 * three. Each turn must reach `onResult`, also one with nothing to do: the Pod's liveness and readiness depend on it.
 */

import { setMaxListeners } from 'node:events';
import type { Query } from '#cluster-client';
import { timeSince } from '#engine/values';
import { type Audit, type Fleet, type SentFacts, WEBHOOK_RESOURCES } from '#fleet/operations/for-sender.ts';
import { queriesOf } from '#snapshots';
import type { ReportsOptions } from './keep-reports.ts';
import { keepWatching } from './keep-watching.ts';
import { pausesAfter } from './pauses.ts';
import { createProber, type ProberOptions } from './prober.ts';
import { type AuditFailure, createAuditor } from './send-audit.ts';
import type { SentProbe } from './send-probe.ts';
import { type SnapshotOptions, snapshotSender } from './send-snapshot.ts';

export interface WatchLoopOptions<Result> {
  /**
   * The context of the kubeconfig. Empty in a Pod, for its own cluster. By default the one that is configured for it.
   */
  readonly context: string | undefined;
  /** The interval of the turns without a change. They tell readers that what was sent is still right. */
  readonly everyMs: number;
  readonly signal: AbortSignal;
  readonly onResult: (result: Result | Error) => void;
}

/** What to watch after a send. */
interface WatchPlan {
  readonly context: string;
  readonly queries: readonly Query[];
  /** Set if the result may change although no watched object does. The loop then sends again soon. */
  readonly isUnsettled?: boolean;
}

interface AuditOptions extends WatchLoopOptions<Audit | undefined>, Pick<ReportsOptions, 'onReports'> {
  /** Called after each turn, with why the cluster is not being audited, if it is not. */
  readonly onFailure?: (failure: AuditFailure | undefined) => void;
  /** The most bytes of JSON that the facts of an audit may have. */
  readonly maxFactsBytes?: number | undefined;
}

/** How often a pausing loop looks for a change or the signal. It makes no call for that. */
const POLL_MS = 50;

const NO_WATCHES: WatchPlan = { context: '', queries: [] };

/** Sends a snapshot after each change of the facts, and every `everyMs`. Runs until the signal, and never rejects. */
export function watchFacts(
  fleet: Fleet,
  name: string,
  options: WatchLoopOptions<SentFacts> & SnapshotOptions,
): Promise<void> {
  return keepSending(fleet, options, snapshotSender(fleet, name, options), ({ context, scope, failures }) => ({
    context,
    queries: queriesOf(scope),
    // A mirror reports a change when its failing list works again. Without mirrors, only a retry finds that out.
    isUnsettled: failures.length > 0 && !options.mirrors,
  }));
}

/**
 * Probes the cluster after each change of its webhooks, and every `everyMs`, until the signal. The API server needs a
 * moment to use new webhooks, so a probe is repeated until two results in a row are equal.
 */
export function watchProbes(
  fleet: Fleet,
  name: string,
  options: WatchLoopOptions<SentProbe | undefined> & ProberOptions,
): Promise<void> {
  const { send, hasNews } = createProber(fleet, name, options);
  let lastFingerprint = '';

  const watchedAfter = (sent: SentProbe | undefined): WatchPlan => {
    if (!sent) return NO_WATCHES;

    const { probed, objects, preflight } = sent.proof;
    // Leave the text of a failure out of the comparison: it can differ each time.
    const fingerprint = JSON.stringify([
      probed.kind === 'answered' ? probed.report.routing : probed.kind,
      objects,
      preflight?.address,
    ]);
    const isUnsettled = fingerprint !== lastFingerprint;
    lastFingerprint = fingerprint;
    return { context: sent.context, queries: WEBHOOK_RESOURCES.map((resource) => ({ resource })), isUnsettled };
  };

  return keepSending(fleet, options, send, watchedAfter, hasNews);
}

/** Audits until the signal. It watches nothing in the cluster: each turn asks the store for a new revision. */
export function watchAudits(fleet: Fleet, name: string, options: AuditOptions): Promise<void> {
  /** Why the last audit failed. It is still reported in the turns in which no audit is due. */
  let failure: AuditFailure | undefined;
  const onOutcome = (outcome: AuditFailure | undefined): void => {
    failure = outcome;
  };
  const onResult: AuditOptions['onResult'] = (result) => {
    options.onResult(result);
    options.onFailure?.(result instanceof Error ? { message: result.message } : failure);
  };

  // A retry that becomes due ends the pause early, as a change does in the other loops.
  let retryAt = Number.POSITIVE_INFINITY;
  const onRetry = (dueAt: number): void => {
    retryAt = dueAt;
  };

  const audit = createAuditor(fleet, name, { ...options, onOutcome, onRetry });
  const isRetryDue = (): boolean => fleet.now() >= retryAt;
  const send = (): Promise<Audit | undefined> => {
    if (isRetryDue()) retryAt = Number.POSITIVE_INFINITY;
    return audit();
  };
  return keepSending(fleet, { ...options, onResult }, send, () => NO_WATCHES, isRetryDue);
}

/**
 * Runs one loop until the signal: sends, reports the result or the error to `onResult`, and pauses (see `pauses.ts`).
 *
 * - `send` is told why one of the watches keeps failing, if one does.
 * - `watchedAfter` says what to watch after a send that succeeded. A change of that shortens the pause.
 * - `hasNews` is polled during the pause, and shortens it in the same way.
 */
async function keepSending<Result>(
  fleet: Fleet,
  { everyMs, signal, onResult }: WatchLoopOptions<Result>,
  send: (watchFailure: string | undefined) => Promise<Result>,
  watchedAfter: (result: Result) => WatchPlan,
  hasNews: () => boolean = () => false,
): Promise<void> {
  let isChanged = false;
  const watches = createWatchSet(fleet, () => {
    isChanged = true;
  });
  let failures = 0;
  const firstTurn = fleet.now();

  while (!signal.aborted) {
    // Reset it before the send, so that a change during the send causes another turn.
    isChanged = false;
    const started = fleet.now();
    const result = await send(watches.firstFailure()).catch((error: Error) => error);
    // The signal cuts a send short, and that is no failure of the sender.
    if (signal.aborted && result instanceof Error) break;
    onResult(result);

    // After a failed send, the old watches go on.
    const watched = result instanceof Error ? undefined : watchedAfter(result);
    if (watched) watches.update(watched);

    const ended = fleet.now();
    failures = watched ? 0 : failures + 1;
    const { leastMs, mostMs } = pausesAfter({
      error: result instanceof Error ? result : undefined,
      failures,
      isUnsettled: watched?.isUnsettled ?? false,
      // Regular turns stay aligned to the first one, also after an extra turn. So all loops take theirs together, and
      // can share a read (see `cached-store.ts`).
      untilRegularMs: everyMs - (Math.abs(started - firstTurn) % everyMs) - timeSince(started, ended),
    });

    const isPausing = (): boolean => timeSince(ended, fleet.now()) < (isChanged || hasNews() ? leastMs : mostMs);
    while (!signal.aborted && isPausing()) await fleet.sleep(POLL_MS);
  }
  watches.stop();
}

/** The running watches of one loop. */
interface WatchSet {
  /** Replaces all watches, unless the plan has the same queries as the last one. */
  update(plan: WatchPlan): void;
  /** Says why a watch keeps failing, if one does. */
  firstFailure(): string | undefined;
  stop(): void;
}

function createWatchSet(fleet: Fleet, onChange: () => void): WatchSet {
  let queriesJson = '';
  let controller = new AbortController();
  let failureGetters: readonly (() => string | undefined)[] = [];

  return {
    update({ context, queries }) {
      if (JSON.stringify(queries) === queriesJson) return;

      controller.abort();
      controller = new AbortController();
      queriesJson = JSON.stringify(queries);

      // Each watch adds a listener to the signal. Node would log more than ten as a leak.
      const { signal } = controller;
      setMaxListeners(0, signal);
      failureGetters = queries.map((query) => keepWatching(fleet, fleet.cluster(context), query, onChange, signal));
    },
    firstFailure: () => failureGetters.map((getFailure) => getFailure()).find(Boolean),
    stop: () => controller.abort(),
  };
}

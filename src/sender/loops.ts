/**
 * The sender's three loops, which send the snapshot, the result of a probe, and the audit. Each takes a turn at a
 * regular interval. The first two also watch objects of the cluster, and take a turn soon after a change.
 */

import { setMaxListeners } from 'node:events';
import type { Query } from '#cluster-client';
import { timeSince } from '#engine/values';
import { type Audit, type Fleet, type Sent, WEBHOOK_RESOURCES } from '#fleet/operations/for-sender.ts';
import { queriesOf } from '#snapshots';
import type { ReportsOptions } from './keep-reports.ts';
import { keepWatching } from './keep-watching.ts';
import { pausesAfter } from './pauses.ts';
import { createProber, type ProberOptions } from './prober.ts';
import { type AuditFailure, createAuditor } from './send-audit.ts';
import type { SentProbe } from './send-probe.ts';
import { type SnapshotOptions, snapshotSender } from './send-snapshot.ts';

export interface WatchOptions<Result> {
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
interface Watched {
  readonly context: string;
  readonly queries: readonly Query[];
  /** Set if the result may change although no watched object does. The loop then sends again soon. */
  readonly isUnsettled?: boolean;
}

interface AuditOptions extends WatchOptions<Audit | undefined>, Pick<ReportsOptions, 'onReports'> {
  /** Called after each turn, with why the cluster is not being audited, if it is not. */
  readonly onFailure?: (failure: AuditFailure | undefined) => void;
  /** The most bytes of JSON that the facts of an audit may have. */
  readonly maxFactsBytes?: number | undefined;
}

const POLL_MS = 50;

/** Sends a snapshot after each change of the facts, and every `everyMs`. Runs until the signal, and never rejects. */
export function watchFacts(fleet: Fleet, name: string, options: WatchOptions<Sent> & SnapshotOptions): Promise<void> {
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
  options: WatchOptions<SentProbe | undefined> & ProberOptions,
): Promise<void> {
  const { send, hasNews } = createProber(fleet, name, options);
  let last = '';

  const watchedAfter = (sent: SentProbe | undefined): Watched => {
    if (!sent) return { context: '', queries: [] };
    const { probed, objects, preflight } = sent.proof;
    // Leave the text of a failure out of the comparison: it can differ each time.
    const seen = JSON.stringify([
      probed.kind === 'answered' ? probed.report.routing : probed.kind,
      objects,
      preflight?.address,
    ]);
    const isUnsettled = seen !== last;
    last = seen;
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
  return keepSending(fleet, { ...options, onResult }, send, () => ({ context: '', queries: [] }), isRetryDue);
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
  { everyMs, signal, onResult }: WatchOptions<Result>,
  send: (watchFailure: string | undefined) => Promise<Result>,
  watchedAfter: (result: Result) => Watched,
  hasNews: () => boolean = () => false,
): Promise<void> {
  let watching = { key: '', stop: new AbortController() };
  let failureOfEach: readonly (() => string | undefined)[] = [];
  let isChanged = false;
  const onChange = (): void => {
    isChanged = true;
  };
  let failures = 0;
  const firstTurn = fleet.now();

  while (!signal.aborted) {
    isChanged = false;
    const started = fleet.now();
    const result = await send(failureOfEach.map((failure) => failure()).find(Boolean)).catch((error: Error) => error);
    // The signal cuts a send short, and that is no failure of the sender.
    if (signal.aborted && result instanceof Error) break;
    onResult(result);

    // Start new watches only if the queries differ. After a failed send, the old ones go on.
    const watched = result instanceof Error ? undefined : watchedAfter(result);
    if (watched && JSON.stringify(watched.queries) !== watching.key) {
      watching.stop.abort();
      watching = { key: JSON.stringify(watched.queries), stop: new AbortController() };
      // Each watch adds a listener to the signal. Node would log more than ten as a leak.
      setMaxListeners(0, watching.stop.signal);
      failureOfEach = watched.queries.map((query) =>
        keepWatching(fleet, fleet.cluster(watched.context), query, onChange, watching.stop.signal),
      );
    }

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
    while (!signal.aborted && timeSince(ended, fleet.now()) < (isChanged || hasNews() ? leastMs : mostMs))
      await fleet.sleep(POLL_MS);
  }
  watching.stop.abort();
}

/** The sender's loops. Each watches some objects of its cluster, and sends after a change: the snapshot, the result of a probe, or an audit. */
import type { Query } from '#authoring/cluster';
import { timeSince } from '#engine/values';
import type { Audit } from '#fleet/operations/audit/document.ts';
import { queriesOf } from '#fleet/operations/facts/read.ts';
import { type Sent, sendFacts } from '#fleet/operations/facts/send.ts';
import type { Fleet } from '#fleet/operations/fleet.ts';
import { WEBHOOK_RESOURCES } from '#fleet/operations/objects/installed.ts';
import type { SenderStatus } from '#runtime/report-schemas';
import { keepWatching } from './keep-watching.ts';
import { createAuditor } from './send-audit.ts';
import { type SentProbe, sendProbe, sendStatus } from './send-probe.ts';

export interface WatchOptions<Result> {
  readonly context: string | undefined;
  /** It also sends this often without a change, so that readers know that what it sent is still right. */
  readonly everyMs: number;
  readonly signal: AbortSignal;
  readonly onResult: (result: Result | Error) => void;
}

/** What to watch after a send. */
interface Watched {
  readonly context: string;
  readonly queries: readonly Query[];
  /** Sends again soon, also without a change. */
  readonly isUnsettled?: boolean;
}

interface ProbeOptions extends WatchOptions<SentProbe | undefined> {
  /** Why the sender's jobs fail now. A report follows soon after another job begins or stops failing. */
  readonly failures?: () => SenderStatus['failures'];
}

interface AuditOptions extends WatchOptions<Audit | undefined> {
  /** Called after each turn, with why the cluster is not being audited, if it is not. */
  readonly onFailure?: (failure: string | undefined) => void;
}

/** Between the beginnings of two sends. R2 takes one write a second to one key. */
const LEAST_PAUSE_MS = 1_000;
/** Before a send that failed is tried again. */
const RETRY_MS = 2_000;
const POLL_MS = 50;

/** Runs until the signal. Never rejects. */
export function watchFacts(fleet: Fleet, name: string, options: WatchOptions<Sent>): Promise<void> {
  return keepSending(
    fleet,
    options,
    () => sendFacts(fleet, name, options.context),
    ({ context, scope }) => ({ context, queries: queriesOf(scope) }),
  );
}

/** The same for probes. The API server needs a moment to use new webhooks, so it probes until two results in a row are equal. */
export function watchProbes(fleet: Fleet, name: string, options: ProbeOptions): Promise<void> {
  const { context, everyMs, failures = (): SenderStatus['failures'] => ({}) } = options;
  const otherFailures = (): SenderStatus['failures'] => {
    const { probe: _, ...others } = failures();
    return others;
  };
  // Only the names of the jobs are compared: the text of a failure can differ each time.
  const jobsIn = (some: SenderStatus['failures']): string => Object.keys(some).sort().join();
  let reportedJobs = '';
  let status = { jobs: '', at: Number.NEGATIVE_INFINITY };

  /** Without a probe to report. A probe that fails is tried again soon, and that must not cost a write each time. */
  const reportStatus = async (all: SenderStatus['failures']): Promise<void> => {
    if (jobsIn(all) === status.jobs && timeSince(status.at, fleet.now()) < everyMs / 2) return;
    status = { jobs: jobsIn(all), at: fleet.now() };
    await sendStatus(fleet, name, all).catch(({ message }: Error) =>
      fleet.notify(`postern: cannot report the sender's status: ${message}`),
    );
  };
  const send = async (watchFailure: string | undefined): Promise<SentProbe | undefined> => {
    const others = otherFailures();
    reportedJobs = jobsIn(others);
    const all = { ...others, ...(watchFailure !== undefined && { probe: watchFailure }) };
    const sent = await sendProbe(fleet, name, context, all).catch(async (error: Error) => {
      await reportStatus({ ...others, probe: error.message });
      throw error;
    });
    if (sent) status = { jobs: reportedJobs, at: fleet.now() };
    else await reportStatus(others);
    return sent;
  };

  let last = '';
  const watchedAfter = (sent: SentProbe | undefined): Watched => {
    if (!sent) return { context: '', queries: [] };
    const { probed, objects } = sent.proof;
    // The text of a failure can differ each time.
    const seen = JSON.stringify([probed.kind === 'answered' ? probed.report.routing : probed.kind, objects]);
    const isUnsettled = seen !== last;
    last = seen;
    return { context: sent.context, queries: WEBHOOK_RESOURCES.map((resource) => ({ resource })), isUnsettled };
  };
  return keepSending(fleet, options, send, watchedAfter, () => jobsIn(otherFailures()) !== reportedJobs);
}

/** The same for audits. It watches nothing in the cluster: each turn asks the store for a new revision. */
export function watchAudits(fleet: Fleet, name: string, options: AuditOptions): Promise<void> {
  /** Of the last audit that was tried. It lasts through the turns in which none is due. */
  let failure: string | undefined;
  const onOutcome = (outcome: string | undefined): void => {
    failure = outcome;
  };
  const onResult: AuditOptions['onResult'] = (result) => {
    options.onResult(result);
    options.onFailure?.(result instanceof Error ? result.message : failure);
  };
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
  while (!signal.aborted) {
    isChanged = false;
    const started = fleet.now();
    const result = await send(failureOfEach.map((failure) => failure()).find(Boolean)).catch((error: Error) => error);
    // The signal cuts a send short, and that is no failure of the sender.
    if (signal.aborted && result instanceof Error) break;
    onResult(result);
    const watched = result instanceof Error ? undefined : watchedAfter(result);
    if (watched && JSON.stringify(watched.queries) !== watching.key) {
      watching.stop.abort();
      watching = { key: JSON.stringify(watched.queries), stop: new AbortController() };
      failureOfEach = watched.queries.map((query) =>
        keepWatching(fleet, fleet.cluster(watched.context), query, onChange, watching.stop.signal),
      );
    }
    const pause = !watched || watched.isUnsettled ? RETRY_MS : everyMs;
    while (!signal.aborted && timeSince(started, fleet.now()) < (isChanged || hasNews() ? LEAST_PAUSE_MS : pause))
      await fleet.sleep(POLL_MS);
  }
  watching.stop.abort();
}

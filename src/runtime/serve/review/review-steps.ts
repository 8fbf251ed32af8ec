/** The steps of one review: who calls, which revision answers, the body, the decision, the shadow. */

import { clusterVersion } from '#engine/kubernetes';
import type { Phase } from '#engine/policy';
import { type Caller, PROBE } from '#engine/webhook';
import { isName, type Served, urlRoutingOf } from '#runtime/bundle';
import { headOf, NOT_FOUND, type Rejection, reject } from '#runtime/review';
import { type Clusters, RECHECK_SECONDS } from '../clusters/clusters.ts';
import { TooManyLookups } from '../clusters/lookups.ts';
import { type ClusterState, clusterOf, freshAt, isFailing, servedAt } from '../clusters/state.ts';
import { type Answered, tooMuch } from '../decide/answer-review.ts';
import type { ReviewTask } from '../decide/decider.ts';
import { sharesOf } from '../decide/memory.ts';
import { hasMoreContainers, readBody } from '../http/body.ts';
import { createRoom } from '../http/memory-budget.ts';
import { createSourceCheck } from '../http/source-check.ts';
import { createTokenCheck, NO_TOKENS } from '../http/token.ts';
import { createTokenAlarm } from '../http/token-alarm.ts';
import { type AppOptions, REFRESH_SECONDS } from '../options.ts';
import { stackOf } from '../telemetry/log.ts';
import type { Metrics } from '../telemetry/metrics.ts';
import { unreadable } from '../telemetry/store-failures.ts';
import { decideWithFreshFacts } from './retry-facts.ts';
import { compareShadow } from './shadow.ts';

/** An object has up to 3 MiB, and a stored one half of that. JSON from Go writes six characters for each `<`. */
const DEFAULT_BODY_BYTES = 32 * 1024 * 1024;
/** Where nothing runs after a response, it waits for the shadow, but no longer. */
const LONGEST_SHADOW_MS = 1_000;

/** One request to review, as its URL and headers describe it. */
export interface Asked extends Caller {
  readonly cluster: string;
  readonly token: string;
  readonly phase: Phase;
  readonly request: Request;
  /** The caller's IP address; empty when it is unknown. */
  readonly source: string;
  /** When the response must be ready, in milliseconds since the epoch. */
  readonly deadline: number;
}

/** An answer, with the revision that gave it. */
export interface Reviewed extends Answered {
  readonly served?: Served;
}

/** Takes work that may go on after the response. What it returns must be awaited. */
export type InBackground = (work: Promise<unknown>) => unknown;

/** The function that answers a review. It never rejects. */
export function reviewSteps(
  options: AppOptions,
  clusters: Clusters,
  metrics: Metrics,
): (asked: Asked, inBackground: InBackground) => Promise<Reviewed> {
  const {
    decider,
    log,
    now = Date.now,
    maxStaleSeconds,
    maxBodyBytes = DEFAULT_BODY_BYTES,
    maxContainers = Number.POSITIVE_INFINITY,
    refreshSeconds = REFRESH_SECONDS,
  } = options;
  const room = createRoom(sharesOf(decider.memoryBytes).bodies, now);
  const isAccepted = createTokenCheck();
  const isFromCluster = createSourceCheck(now, log);
  const tokenAlarm = createTokenAlarm(now, (cluster, count) => log({ event: 'rejected-token', cluster, count }));

  const answer = async (asked: Asked, inBackground: InBackground): Promise<Reviewed> => {
    const { cluster, routing, deadline } = asked;
    if (!isName(cluster)) return { rejection: NOT_FOUND };
    let state = await clusters.current(cluster, deadline - now());
    let isKnown = await isCaller(asked, state);
    // The token can be newer than the state: somebody has just rotated it. And a probe asks about the present.
    if ((!isKnown && state.document) || isProbe(asked)) {
      state = await clusters.current(cluster, deadline - now(), RECHECK_SECONDS);
      isKnown = await isCaller(asked, state);
    }
    if (!isKnown) return { rejection: refuseCaller(asked, state) };
    if (!(await isFromCluster(asked, clusterOf(state)?.sources, isProbe(asked)))) {
      metrics.refused(cluster);
      return { rejection: NOT_FOUND };
    }
    state = await clusters.through(cluster, routing, deadline - now());
    const serving = state.serving?.get(routing);
    if (!serving) return { rejection: notServed(state) };
    const served = servedAt(serving, now(), refreshSeconds * 1000);
    const refusal = refuseState(state);
    if (refusal) return { rejection: refusal, served };
    // The API server always says the length. A request without one gets room for the largest body.
    const length = Math.min(Number(asked.request.headers.get('content-length') ?? maxBodyBytes), maxBodyBytes);
    const answered = await room.hold(cluster, length, deadline, () => answerBody(asked, state, served, inBackground));
    return { served, ...(answered ?? { rejection: reject(429, 'too many large reviews at the same time', 1) }) };
  };

  const answerBody = async (
    asked: Asked,
    state: ClusterState,
    served: Served,
    inBackground: InBackground,
  ): Promise<Answered> => {
    const text = await readBody(asked.request, maxBodyBytes);
    if (typeof text !== 'string')
      return text.kind === 'rejection' ? { rejection: text } : tooMuch(headOf(text.head), text.rejection);
    if (hasMoreContainers(text, maxContainers))
      return tooMuch(headOf(text), reject(413, `the review has more than ${maxContainers} objects and arrays`));
    const { deadline } = asked;
    const task = {
      text,
      budgetMs: deadline - now(),
      listsMatches: options.keepsViolations === true,
      ...taskOf(asked, state, served),
    };
    const answered = await decideWithFreshFacts(decider, clusters, task, now, options);
    const shadow = task.probe ? undefined : served.shadow;
    const left = Math.min(LONGEST_SHADOW_MS, deadline - now());
    if (shadow !== undefined && left > 0) {
      const comparing = compareShadow(decider, { ...task, budgetMs: left }, shadow, answered).then(
        (record) => record && log(record),
      );
      await inBackground(comparing.catch((error: unknown) => log({ event: 'error', message: stackOf(error) })));
    }
    return answered;
  };

  const isCaller = ({ token }: Asked, { document }: ClusterState): Promise<boolean> =>
    isAccepted(token, document && 'tokens' in document.value ? document.value.tokens : NO_TOKENS);

  /** Unknown clusters, removed ones and wrong tokens are not told apart. */
  const refuseCaller = ({ cluster }: Asked, state: ClusterState): Rejection => {
    const { document } = state;
    if (!document && state.failure) return unreadable(state.failure.message);
    metrics.refused(document ? cluster : undefined);
    if (document) tokenAlarm.rejected(cluster);
    return NOT_FOUND;
  };

  const refuseState = (state: ClusterState): Rejection | undefined => {
    const { channel } = state;
    const expires = channel?.value.expires;
    if (expires !== undefined && now() > Date.parse(expires)) {
      return reject(503, `the channel \`${channel?.name}\` expired at ${expires}: publish it again`, 1);
    }
    if (maxStaleSeconds === undefined || now() - (freshAt(state) ?? 0) <= maxStaleSeconds * 1000) return undefined;
    return reject(503, `the bundle was last found current more than ${maxStaleSeconds} seconds ago`, 1);
  };

  const failed = (error: unknown): Answered => {
    const name = error instanceof Error ? error.name : '';
    if (error instanceof TooManyLookups) return { rejection: reject(429, error.message, 1) };
    if (name === 'DeadlineError' || name === 'TimeoutError')
      return { rejection: reject(504, 'the deadline of the request has passed') };
    log({ event: 'error', message: stackOf(error) });
    return { rejection: reject(500, 'internal error') };
  };

  return (asked, inBackground) => answer(asked, inBackground).catch(failed);
}

/** Without a routing, `probe` is a name like any other: somebody may have given it to an entry by hand. */
export function isProbe({ routing, entry }: Caller): boolean {
  return routing !== undefined && entry === PROBE;
}

function notServed(state: ClusterState): Rejection {
  if (isFailing(state)) return reject(503, `the cluster has no bundle yet: ${state.failure.message}`, 1);
  return reject(503, 'this webhook configuration is unknown: run `postern sync`', 1);
}

/** So long after its store has last failed, an instance still tells probes that it began with its reserve. */
const RESERVE_NOTE_MS = 24 * 3_600_000;

function reserveNote({ reserveRevision, failure, checkedAt = 0 }: ClusterState): { readonly reserve?: number } {
  const isRecent = failure !== undefined && checkedAt - failure.at < RESERVE_NOTE_MS;
  return reserveRevision !== undefined && isRecent ? { reserve: reserveRevision } : {};
}

function taskOf(
  asked: Asked,
  state: ClusterState,
  { revision, digest, labels }: Served,
): Omit<ReviewTask, 'text' | 'budgetMs'> {
  const { cluster, phase, entry, failsOpen, pair, routing } = asked;
  const document = clusterOf(state);
  const version = document && clusterVersion(document);
  const routings = document?.routings ?? [];
  const { facts: scope } = routings.find((one) => urlRoutingOf(one) === routing) ?? routings.at(-1) ?? {};
  const { facts } = state;
  const task = {
    cluster,
    phase,
    entry,
    failsOpen,
    ...(pair ? { pair } : {}),
    digest,
    ...(version ? { version } : {}),
    ...(labels ? { labels } : {}),
    ...(facts ? { facts } : {}),
  };
  if (!isProbe(asked)) return task;
  const store = isFailing(state) ? { store: state.failure.message } : {};
  return {
    ...task,
    probe: { report: { cluster, routing: routing ?? '', revision, digest, ...store, ...reserveNote(state) }, scope },
  };
}

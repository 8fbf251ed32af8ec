/**
 * Collects what policies object to, and writes it to the store in batches. Equal violations are one with a count: a controller that is
 * denied tries again and again.
 *
 * **Bounds.** An instance writes every 20 seconds for a cluster (but see `takesEarlyWrite`), and a batch has room for some text. All instances together
 * write at most `VIOLATION_SLOTS` batches for one hour of a cluster: a batch takes a free key at random, and without one it is dropped. What is
 * dropped is counted, and a later batch has the number.
 *
 * Only plain values are kept between requests, and each write belongs to the request that begins it: on Workers, a request must not
 * wait for a promise of another one.
 */

import type { Decision } from '#engine/policy';
import { timeSince } from '#engine/values';
import {
  type BundleStore,
  encodeViolations,
  VIOLATION_SLOTS,
  type Violation,
  type ViolationBatch,
  violationsKey,
} from '#runtime/bundle';
import type { ReviewSubject } from './log.ts';

export interface ViolationLogOptions {
  readonly store: Pick<BundleStore, 'putIfAbsent'>;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  /** Called when a batch was dropped, with the number of its violations. */
  readonly onLoss: (cluster: string, count: number, message: string) => void;
}

export interface Reviewed extends Partial<ReviewSubject> {
  /** The policies that were evaluated. */
  readonly matched: readonly string[];
}

export interface ViolationLog {
  add(cluster: string, review: Reviewed): void;
  /** Writes what is due for a cluster. With `mayWait` it waits until the rest is due, and writes that too. Never rejects. */
  settle(cluster: string, mayWait: boolean): Promise<void>;
  /** Writes everything now. Never rejects. */
  flush(): Promise<void>;
}

/** The pause between two batches. Workers let work go on for 30 seconds after a response. */
const PAUSE_MS = 20_000;
const EARLY_WRITES = 30;
/** The pause without news: a violation, or a policy that matches for the first time. */
const QUIET_PAUSE_MS = 10 * 60_000;
/** Characters of the violations in one batch, before compression. */
const MAX_BATCH_TEXT = 200_000;
/** Characters of the violations of all clusters. A Worker has 128 MB for everything. */
const MAX_TEXT = 4_000_000;
/** How many keys a batch tries. */
const MAX_ATTEMPTS = 5;

/** What was collected for one cluster since its last batch. */
interface Collected {
  reviews: number;
  dropped: number;
  /** By policy. One that was written before stays, with 0. */
  readonly matched: Map<string, number>;
  /** By everything that tells violations apart. */
  violations: Map<string, Violation>;
  textLength: number;
  hasNews: boolean;
  writtenAt: number;
  /** A request waits until then to write. Later it may be gone, so this is a time and not a flag. */
  awaitedUntil: number;
  /** When the bucket of `takesEarlyWrite` is full again. */
  refilledAt: number;
}

export function createViolationLog({ store, now, onLoss }: ViolationLogOptions): ViolationLog {
  const clusters = new Map<string, Collected>();
  let textLength = 0;

  const count = (collected: Collected, key: string, violation: Violation): void => {
    const known = collected.violations.get(key);
    const fits = collected.textLength + key.length <= MAX_BATCH_TEXT && textLength + key.length <= MAX_TEXT;
    if (known) collected.violations.set(key, { ...known, count: known.count + 1 });
    else if (fits) {
      collected.violations.set(key, violation);
      collected.textLength += key.length;
      textLength += key.length;
    } else collected.dropped += 1;
    collected.hasNews = true;
  };

  /** Ends a batch and begins the next one. */
  const take = (collected: Collected): ViolationBatch => {
    const { reviews, dropped, matched, violations } = collected;
    const counted = new Map([...matched].filter(([, times]) => times > 0));
    for (const policy of counted.keys()) matched.set(policy, 0);
    textLength -= collected.textLength;
    const empty = { reviews: 0, dropped: 0, violations: new Map(), textLength: 0, hasNews: false };
    Object.assign(collected, { ...empty, writtenAt: now(), awaitedUntil: Number.NEGATIVE_INFINITY });
    return { reviews, dropped, matched: counted, violations: [...violations.values()] };
  };

  /** Counts what was not written in the next batch. Returns the number of lost violations. */
  const giveBack = (collected: Collected, { reviews, dropped, matched, violations }: ViolationBatch): number => {
    const lost = violations.reduce((sum, violation) => sum + violation.count, 0);
    collected.reviews += reviews;
    collected.dropped += dropped + lost;
    for (const [policy, times] of matched) addMatches(collected, policy, times);
    return lost;
  };

  const write = async (cluster: string, collected: Collected): Promise<void> => {
    if (collected.reviews === 0) return;
    const time = now();
    const batch = take(collected);
    let why = 'the hour has no room for more';
    try {
      const bytes = await encodeViolations(batch);
      for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
        const slot = String(Math.floor(Math.random() * VIOLATION_SLOTS)).padStart(4, '0');
        if ((await store.putIfAbsent(violationsKey(cluster, time, slot), bytes)).kind === 'stored') return;
      }
    } catch (error) {
      why = error instanceof Error ? error.message : String(error);
    }
    onLoss(cluster, giveBack(collected, batch), why);
  };

  return {
    add(cluster, review) {
      const collected = clusters.get(cluster) ?? nothingCollected();
      clusters.set(cluster, collected);
      if (!review.dryRun) collected.reviews += 1;
      for (const policy of review.matched) if (addMatches(collected, policy, 1)) collected.hasNews = true;
      if (review.dryRun) return;
      collected.dropped += review.moreDecisions ?? 0;
      const time = new Date(now()).toISOString();
      for (const what of violationsOf(review)) count(collected, JSON.stringify(what), { time, ...what, count: 1 });
    },
    async settle(cluster, mayWait) {
      const collected = clusters.get(cluster);
      if (!collected) return;
      const { hasNews, writtenAt, awaitedUntil } = collected;
      const pause = (hasNews ? PAUSE_MS : QUIET_PAUSE_MS) - timeSince(writtenAt, now());
      if (pause > 0 && (mayWait || !takesEarlyWrite(collected, now()))) {
        if (!mayWait || !hasNews || awaitedUntil >= now()) return;
        collected.awaitedUntil = now() + pause;
        await elapsed(pause);
      }
      await write(cluster, collected);
    },
    async flush() {
      await Promise.all([...clusters].map(([cluster, collected]) => write(cluster, collected)));
    },
  };
}

/**
 * Where nothing runs after a response, a denial would wait for the next request, and with a prefilter there may be none. So denials are
 * written at once, from a token bucket that gains one write with each pause.
 */
function takesEarlyWrite(collected: Collected, now: number): boolean {
  const refilledAt = Math.max(collected.refilledAt, now) + PAUSE_MS;
  if (refilledAt > now + EARLY_WRITES * PAUSE_MS) return false;
  if (![...collected.violations.values()].some(({ action }) => action === 'Deny' || action === 'Error')) return false;
  collected.refilledAt = refilledAt;
  return true;
}

function nothingCollected(): Collected {
  return {
    reviews: 0,
    dropped: 0,
    matched: new Map(),
    violations: new Map(),
    textLength: 0,
    hasNews: false,
    writtenAt: Number.NEGATIVE_INFINITY,
    awaitedUntil: Number.NEGATIVE_INFINITY,
    refilledAt: Number.NEGATIVE_INFINITY,
  };
}

/** Returns whether the policy matched for the first time. */
function addMatches({ matched }: Collected, policy: string, times: number): boolean {
  const before = matched.get(policy);
  matched.set(policy, (before ?? 0) + times);
  return before === undefined;
}

/** Strongest first. */
const ACTIONS: readonly Decision['action'][] = ['Deny', 'Error', 'Warn', 'Audit'];

/** The violations of a review. A binding can deny, warn and audit with one message: only its strongest action counts. */
function violationsOf(review: Reviewed): readonly Omit<Violation, 'time' | 'count'>[] {
  const { operation = '', resource = '', namespace, name, decisions = [], undecided } = review;
  const request = {
    operation,
    resource,
    ...(namespace === undefined ? {} : { namespace }),
    ...(name === undefined ? {} : { name }),
  };
  const strongest = new Map<string, Omit<Violation, 'time' | 'count'>>();
  if (undecided !== undefined) strongest.set('', { policy: '', action: 'Undecided', message: undecided, ...request });
  for (const action of ACTIONS) {
    for (const { policy, binding, check, message } of decisions.filter((decision) => decision.action === action)) {
      const key = JSON.stringify([policy, binding, check, message]);
      if (strongest.has(key)) continue;
      const source = {
        policy,
        ...(binding === undefined ? {} : { binding }),
        ...(check === undefined ? {} : { check }),
      };
      strongest.set(key, { ...source, action, message, ...request });
    }
  }
  return [...strongest.values()];
}

/** Waits, without keeping a process alive. */
function elapsed(milliseconds: number): Promise<void> {
  return new Promise((resolve) => {
    AbortSignal.timeout(Math.ceil(milliseconds)).addEventListener('abort', () => resolve(), { once: true });
  });
}

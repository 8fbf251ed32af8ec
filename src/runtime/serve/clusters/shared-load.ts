/**
 * Decides who reads the store and who waits, when concurrent requests need the same thing. One request loads it, and
 * the others take the result. But none depends on that load: if it fails or is slow, the next request begins its own,
 * as in a hedged request, and the first result that is good enough ends the wait of all. Loads that find the same
 * version of a large object share its download (`shared-downloads.ts`).
 *
 * A load returns no value. It must put its result where all callers find it, such as the cluster's state.
 */
import { timeSince } from '#engine/values';
import { abortable } from '#runtime/bundle';
import { pause } from '../deadline.ts';

/** The time limit for work on the store that no review's deadline bounds. */
export const CHECK_TIMEOUT_MS = 10_000;
/**
 * A load that is older keeps no other from beginning. So a load that hangs costs other reviews this much, and a store
 * that hangs gets five loads of one thing in a second, however many reviews wait. The pause does not grow: a store that
 * recovers after three seconds must get a read before the waiting reviews fall back on old facts.
 */
const HEDGE_AFTER_MS = 200;
/** A request stops waiting when so many loads that began after it have failed. Its own would most likely fail too. */
const MAX_FAILED_LOADS = 3;
const POLL_MS = 10;
/** The pauses are counted, so that a wait also ends if the clock stands still. */
const MAX_POLLS = CHECK_TIMEOUT_MS / POLL_MS;

export interface SharedLoads {
  /**
   * Runs `load`, unless another request's load of the same id ends first and `isEnough` accepts what that has left.
   * Rejects as `load` does, with the error of another load if several have failed, or with the reason of `signal`.
   *
   * `load` gets the signal for its reads. Where requests share reads, the first load has `CHECK_TIMEOUT_MS`, so that a
   * download which is too slow for one review serves the next.
   */
  run(id: string, signal: AbortSignal, isEnough: () => boolean, load: Load): Promise<void>;
  isRunning(id: string): boolean;
}

type Load = (signal: AbortSignal) => Promise<unknown>;

interface SharedLoadOptions {
  readonly now: () => number;
  readonly sleep?: (milliseconds: number) => Promise<unknown>;
  /** Whether a request may await the promise of another one. Never on Workers, where it polls `hasEnded`. */
  readonly shareReads: boolean;
}

interface RunningLoad {
  readonly startedAt: number;
  hasEnded: boolean;
  error?: unknown;
  /** Resolves when the load has ended, also with an error. */
  readonly ended: Promise<void>;
}

export function createSharedLoads({ now, sleep = pause, shareReads }: SharedLoadOptions): SharedLoads {
  const running = new Map<string, readonly RunningLoad[]>();
  const ageOf = ({ startedAt }: RunningLoad): number => timeSince(startedAt, now());

  /** Returns the loads under way, and forgets the others. On Workers, one can stop with its request and never end. */
  const underWay = (id: string): readonly RunningLoad[] => {
    const loads = running.get(id)?.filter((load) => !load.hasEnded && ageOf(load) < CHECK_TIMEOUT_MS) ?? [];
    if (loads.length > 0) running.set(id, loads);
    else running.delete(id);
    return loads;
  };

  const begin = (id: string, signal: AbortSignal, load: Load): RunningLoad => {
    const others = underWay(id);
    const end = (error?: unknown): void => {
      Object.assign(begun, { hasEnded: true, error });
      underWay(id);
    };

    const loading = load(shareReads && others.length === 0 ? AbortSignal.timeout(CHECK_TIMEOUT_MS) : signal);
    const begun: RunningLoad = { startedAt: now(), hasEnded: false, ended: loading.then(() => end(), end) };
    running.set(id, [...others, begun]);
    return begun;
  };

  const run: SharedLoads['run'] = async (id, signal, isEnough, load) => {
    const earlier = underWay(id);
    let own: RunningLoad | undefined;
    let failures = 0;

    // Watch the loads of other requests for as long as there are any, also beside this request's own.
    for (let polls = 0; !own?.hasEnded; polls++) {
      signal.throwIfAborted();
      const others = polls < MAX_POLLS ? underWay(id).filter((other) => other !== own) : [];
      if (others.every((other) => ageOf(other) >= HEDGE_AFTER_MS)) own ??= begin(id, signal, load);
      if (own && others.length === 0) break;

      const awaitable = [...(own ? [own] : []), ...(shareReads ? others : [])];
      await Promise.race([sleep(POLL_MS), ...awaitable.map(({ ended }) => ended)]);

      const ended = others.filter(({ hasEnded }) => hasEnded);
      if (ended.length > 0 && isEnough()) return;

      failures += ended.filter((other) => !earlier.includes(other)).length;
      if (!own && failures >= MAX_FAILED_LOADS) return throwErrorOf(ended[0]);
    }

    await abortable(own.ended, shareReads ? signal : undefined);
    throwErrorOf(own);
  };

  return { run, isRunning: (id) => underWay(id).length > 0 };
}

function throwErrorOf(load: RunningLoad | undefined): void {
  if (load?.error !== undefined) throw load.error;
}

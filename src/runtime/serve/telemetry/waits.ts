/**
 * Measures how long one review waits, and for what. The result is the field `waited` of its line in the log, and feeds
 * a metric. Most reviews wait for nothing, so this allocates nothing until there is a wait.
 */

/**
 * - `snapshot`: for the sender to deliver the cluster's next snapshot.
 * - `lookup`: for the API of a cluster with live facts.
 * - `registry`: for the digests and signatures of images.
 * - `store`: for a read of the store.
 */
export type WaitCause = 'snapshot' | 'lookup' | 'registry' | 'store';

/** Seconds by cause. It is plain data, so it can go from thread to thread. */
export type Waited = { readonly [cause in WaitCause]?: number };

/** An answer from memory also takes a millisecond or two when the machine is busy. That does not count as a wait. */
const SHORTEST_MS = 5;

/** The waits of one review, added up by cause. */
export class Waits {
  readonly #now: () => number;
  /** Milliseconds by cause; absent until there is a wait. */
  #totals: Map<WaitCause, number> | undefined;
  /** By cause: when the last wait ended. */
  #ends: Map<WaitCause, number> | undefined;

  /** `now` gives milliseconds. */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** Counts the time until `work` ends, also if it rejects. Waits for one cause that overlap count once. */
  async during<T>(cause: WaitCause, work: () => Promise<T>): Promise<T> {
    const start = this.#now();
    try {
      return await work();
    } finally {
      const end = this.#now();
      if (end - start >= SHORTEST_MS) {
        this.#ends ??= new Map();
        this.#count(cause, end - Math.max(start, this.#ends.get(cause) ?? start));
        this.#ends.set(cause, end);
      }
    }
  }

  /** Adds what was measured elsewhere, as by a decider. */
  add(waited: Waited | undefined): void {
    if (!waited) return;
    for (const [cause, seconds] of Object.entries(waited)) this.#count(cause as WaitCause, seconds * 1000);
  }

  /** Returns a copy of `value` with the waits so far as `waited`, or `value` itself if there were none. */
  addedTo<T extends object>(value: T): T & { readonly waited?: Waited } {
    if (!this.#totals) return value;
    const seconds = [...this.#totals].map(([cause, milliseconds]) => [cause, Math.round(milliseconds) / 1000]);
    return { ...value, waited: Object.fromEntries(seconds) };
  }

  #count(cause: WaitCause, milliseconds: number): void {
    this.#totals ??= new Map();
    this.#totals.set(cause, (this.#totals.get(cause) ?? 0) + Math.max(0, milliseconds));
  }
}

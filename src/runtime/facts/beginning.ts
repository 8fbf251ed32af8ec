/**
 * Reads a stored snapshot's time and slot from its first characters. Writers read no more than that of a
 * snapshot which they replace.
 *
 * It relies on the order of the members: a stored snapshot must begin with `time`, `facts` and, if it has one, `base`,
 * without spaces, as in `{"time":"…","facts":8,"base":{"slot":0,…`. `changes.ts` explains bases and slots.
 *
 * `snapshots/write-whole.ts` and `write-changes.ts` write that order. The store routes pass only the first 100
 * characters (`BEGINNING_LENGTH` in `serve/store-routes/check-document.ts`).
 */

export interface SnapshotBeginning {
  /** Milliseconds since the epoch; `NaN` without a snapshot that says one. */
  readonly time: number;
  /** The slot of its base, if it has one. */
  readonly slot?: 0 | 1;
}

/** Captures the time and the slot. */
export const SNAPSHOT_BEGINNING = /^\{"time":"([^"]+)","facts":\d+(?:,"base":\{"slot":([01]))?/;

/** Reads the start of a snapshot's unpacked JSON. It never throws. */
export function readBeginning(text: string): SnapshotBeginning {
  const [, time = '', slot] = SNAPSHOT_BEGINNING.exec(text) ?? [];
  return { time: Date.parse(time), ...(slot && { slot: slot === '0' ? 0 : 1 }) };
}

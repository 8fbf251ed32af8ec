/**
 * Reads a stored snapshot's time, version and slot from its first characters. Writers and the store routes read no more
 * than that of a snapshot which they replace.
 */

export interface SnapshotBeginning {
  /** Milliseconds since the epoch; `NaN` without a snapshot that says one. */
  readonly time: number;
  readonly version?: number;
  /** The slot of its base, if it has one. */
  readonly slot?: 0 | 1;
}

const BEGINNING = /^\{"time":"([^"]+)","facts":(\d+)(?:,"base":\{"slot":([01]))?/;

export function readBeginning(text: string): SnapshotBeginning {
  const [, time = '', version, slot] = BEGINNING.exec(text) ?? [];
  return { time: Date.parse(time), version: Number(version), ...(slot && { slot: slot === '0' ? 0 : 1 }) };
}

/**
 * Describes the sources that are old or incomplete.
 *
 * A source, such as "ConfigMap params (v1)", can consist of several `Content`s: one for each entry of the scope. Its
 * state goes into the sender's note, whose schema is in `runtime/facts/sender-note.ts`. The function reads it in
 * `runtime/serve/decider/old-facts.ts`, and the next writer in `last-state.ts`.
 *
 * An error is "lasting" if a retry would fail in the same way, as for a missing right or a list that is too large
 * (`isLasting`).
 */
import { groupBy, MAX_NESTING, order } from '#engine/values';
import { FactError, type SourceState, tooLarge } from '#runtime/facts';
import { type Content, isLasting, StillListing } from './contents.ts';

/** The stored cause of a failure is cut to this many characters. The sender's log has the whole text. */
export const MAX_CAUSE = 1_000;
/**
 * A list whose last confirmation is older than this gets its own time, so that it does not age the whole snapshot. A
 * working watch is confirmed every ten seconds.
 */
const BEHIND_MS = 30_000;
/**
 * Facts count as old after this time. A sync copies it into each cluster's document as `maxAgeSeconds`, and the
 * function goes by that copy.
 */
export const FACTS_MAX_AGE_SECONDS = 300;

/**
 * Returns the time for the snapshot as a whole, in milliseconds since the epoch: the oldest confirmation among the
 * tables that are current, and at most `now`. A source that is behind gets its own time in `sourceStates`.
 */
export function commonTime(contents: readonly Content[], now: number): number {
  const current = contents.filter((content) => content.table && !isBehind(content, now));
  return Math.min(now, ...current.map(({ confirmedAt }) => confirmedAt));
}

/** Whether there is a table, but its list fails or was not confirmed within `BEHIND_MS`. */
function isBehind({ table, error, confirmedAt }: Content, now: number): boolean {
  return table !== undefined && (error !== undefined || now - confirmedAt > BEHIND_MS);
}

/** Describes each source that is old, failing or incomplete, for the sender's note. Empty if there is none. */
export function sourceStates(contents: readonly Content[], now: number): readonly SourceState[] {
  const states = [...groupBy(contents, ({ part }) => part.source)].map(([name, ofSource]) =>
    describeSource(name, ofSource, now),
  );

  // A state that has only its `name` has nothing to report.
  return states.filter((state) => Object.keys(state).length > 1);
}

/** Sums up the contents of one source. A field with nothing to report must be absent, not empty. */
function describeSource(name: string, ofSource: readonly Content[], now: number): SourceState {
  const tables = ofSource.flatMap(({ table }) => table ?? []);
  const behind = ofSource.filter((content) => isBehind(content, now));
  const confirmedAt = Math.min(...behind.map((content) => content.confirmedAt));

  // A lasting error counts only with an old table: a new right that was not applied yet is no fault of its source.
  const failing = behind.length > 0 ? behind : ofSource.filter(({ error }) => error && !isLasting(error));
  const failure = failing.find(({ error }) => error && !(error instanceof StillListing))?.error;

  const largestOf = new Map(tables.flatMap(({ leftOut }) => [...leftOut]));
  const leftOut = [...largestOf]
    .sort(([a], [b]) => order(a, b))
    .map(([namespace, largest]) => ({ namespace, largest }));
  const tooDeep = [...new Set(tables.flatMap((table) => [...table.tooDeep]))].sort(order);
  const narrowing = ofSource.find((content) => content.narrowing)?.narrowing;

  return {
    name,
    ...(behind.length > 0 && { confirmedAt: new Date(confirmedAt).toISOString() }),
    ...(failure && { failure: failure.message.slice(0, MAX_CAUSE) }),
    ...(leftOut.length > 0 && { leftOut }),
    ...(tooDeep.length > 0 && { tooDeep }),
    ...(narrowing && { narrowing }),
  };
}

/**
 * Returns a `too-large` error if namespaces were left out of the table, or if a looked-up object nests too deeply to be
 * judged by. Otherwise `undefined`.
 */
export function gapIn({ part: { subject, source }, table }: Content): FactError | undefined {
  const [largest] = table?.leftOut.values() ?? [];
  const [deep] = subject.kind === 'lookup' ? (table?.tooDeep ?? []) : [];
  if (largest === undefined && deep === undefined) return undefined;

  const why =
    largest === undefined
      ? `\`${deep}\` nests more than ${MAX_NESTING} levels deep`
      : `the objects do not fit into a snapshot, and the largest is \`${largest}\``;
  if (subject.kind === 'lookup') return tooLarge(subject.lookup, why);
  return new FactError('too-large', `the source "${source}" is too large: ${why}`);
}

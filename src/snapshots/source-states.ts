/** What a snapshot says of its sources that are old or incomplete, in store format 8 and in the formats before it. */
import { InputError } from '#engine/diagnostics';
import { groupBy, MAX_NESTING, order } from '#engine/values';
import { FactError, type SourceState, tooLarge } from '#runtime/facts';
import { type Content, isLasting, StillListing } from './contents.ts';

/** The stored cause of a failure is cut to this many characters. The sender's log has the whole text. */
export const MAX_CAUSE = 1_000;
/** A watch is confirmed every ten seconds. A list that is so much further behind gets a time of its own. */
const BEHIND_MS = 30_000;
/** Facts count as old after this time. */
export const FACTS_MAX_AGE_SECONDS = 300;

/** The time of the sources that have none of their own, in milliseconds since the epoch. */
export function commonTime(contents: readonly Content[], now: number): number {
  const current = contents.filter((content) => content.table && !isBehind(content, now));
  return Math.min(now, ...current.map(({ confirmedAt }) => confirmedAt));
}

function isBehind({ table, error, confirmedAt }: Content, now: number): boolean {
  return table !== undefined && (error !== undefined || now - confirmedAt > BEHIND_MS);
}

/** Empty if all sources are current and whole. */
export function sourceStates(contents: readonly Content[], now: number): readonly SourceState[] {
  const states = [...groupBy(contents, ({ part }) => part.source)].map(([name, all]): SourceState => {
    const tables = all.flatMap(({ table }) => table ?? []);
    const behind = all.filter((content) => isBehind(content, now));
    const confirmedAt = Math.min(...behind.map((content) => content.confirmedAt));

    // A new right that was not applied yet is no fault of its source.
    const failing = behind.length > 0 ? behind : all.filter(({ error }) => error && !isLasting(error));
    const failure = failing.find(({ error }) => error && !(error instanceof StillListing))?.error;

    const largestOf = new Map(tables.flatMap(({ leftOut }) => [...leftOut]));
    const leftOut = [...largestOf]
      .sort(([a], [b]) => order(a, b))
      .map(([namespace, largest]) => ({ namespace, largest }));
    const tooDeep = [...new Set(tables.flatMap((table) => [...table.tooDeep]))].sort(order);
    const narrowing = all.find((content) => content.narrowing)?.narrowing;

    return {
      name,
      ...(behind.length > 0 && { confirmedAt: new Date(confirmedAt).toISOString() }),
      ...(failure && { failure: failure.message.slice(0, MAX_CAUSE) }),
      ...(leftOut.length > 0 && { leftOut }),
      ...(tooDeep.length > 0 && { tooDeep }),
      ...(narrowing && { narrowing }),
    };
  });
  return states.filter((state) => Object.keys(state).length > 1);
}

/** Why a table lacks objects, or has one that cannot be judged by. */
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

/** Readers before format 8 know no source that is old or incomplete. */
export interface OlderForm {
  /** Without what will stay unreadable, each look-up that is incomplete, and each last state that keeps too little. */
  readonly contents: readonly Content[];
  /** Another source is incomplete, so no snapshot can be stored. */
  readonly isTooLarge: boolean;
  /** A list fails for now, or its last state is old, so all sources must count as old. */
  readonly failure: Error | undefined;
}

export function inOlderForm(all: readonly Content[], now: number): OlderForm {
  const contents = all.map((content): Content => {
    const { part, error, confirmedAt } = content;
    const lasting = error && isLasting(error) ? error : part.subject.kind === 'lookup' && gapIn(content);
    return lasting || content.narrowing ? { part, error: lasting || error, confirmedAt } : content;
  });

  const passing = contents.flatMap(({ part, table, error, confirmedAt }) => {
    if (error && !isLasting(error) && !(error instanceof StillListing)) return [error.message];

    // A snapshot is dated after the one before, so its time may not show that a last state is old.
    const isOld = table !== undefined && now - confirmedAt > FACTS_MAX_AGE_SECONDS * 1000;
    return isOld ? [error?.message ?? `the API server has not confirmed the source "${part.source}"`] : [];
  });
  return {
    contents,
    isTooLarge: contents.some((content) => gapIn(content) !== undefined),
    failure: passing.length > 0 ? new InputError([...new Set(passing)].join('; ')) : undefined,
  };
}

/**
 * Which function can serve which webhooks. A function ignores the words of an entry's name that it does not know, and
 * so runs more policies for the call than it should.
 */

import type { RoutingEntry } from '#compiler/webhook';
import { hasRange } from '#engine/webhook';
import { FIRST_FORMAT, type FIRST_RELEASE } from '#runtime/bundle';

export interface EntryFeature {
  /** The first store format whose functions know it. */
  readonly format: keyof typeof FIRST_RELEASE;
  /** What an older function does. It completes "it …". */
  readonly harm: string;
  readonly isUsedBy: (entry: RoutingEntry) => boolean;
}

const RUNS_TWICE = 'runs some mutations twice';

/** The newest first. */
const ENTRY_FEATURES: readonly EntryFeature[] = [
  { format: FIRST_FORMAT.nameRanges, harm: RUNS_TWICE, isUsedBy: ({ name }) => hasRange(name) },
  {
    format: FIRST_FORMAT.conversionsInMutations,
    harm: RUNS_TWICE,
    isUsedBy: ({ phase, name }) => phase === 'mutate' && /\b(?:events|rules)-/.test(name),
  },
  {
    format: FIRST_FORMAT.carriedChecksInMutations,
    harm: RUNS_TWICE,
    isUsedBy: ({ phase, carried = [] }) => phase === 'mutate' && carried.length > 0,
  },
];

/** Returns the newest feature that the entries use, or `undefined` if every function can serve them. */
export function newestFeatureOf(entries: readonly RoutingEntry[]): EntryFeature | undefined {
  return ENTRY_FEATURES.find(({ isUsedBy }) => entries.some(isUsedBy));
}

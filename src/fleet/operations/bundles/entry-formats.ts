/**
 * Finds out how new a function must be to serve a routing's webhooks. An entry's name is part of its webhook's URL, and
 * tells the function which policies to run. A function ignores the words of a name that it does not know, and so runs
 * more policies for the call than it should.
 *
 * A sync refuses to install such webhooks for an older function, and `status` reports a function that was rolled back.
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

/** Keep the newest format first: `newestFeatureOf` returns the first row that matches. */
const ENTRY_FEATURES: readonly EntryFeature[] = [
  { format: FIRST_FORMAT.nameRanges, harm: RUNS_TWICE, isUsedBy: ({ name }) => hasRange(name) },
  {
    format: FIRST_FORMAT.conversionsInMutations,
    harm: RUNS_TWICE,
    // These words are from `engine/webhook/conversions.ts`.
    isUsedBy: ({ phase, name }) => phase === 'mutate' && /\b(?:events|rules)-/.test(name),
  },
  {
    format: FIRST_FORMAT.carriedChecksInMutations,
    harm: RUNS_TWICE,
    // A carried check is an `authorizer` check that the API server answers itself, in a match condition.
    isUsedBy: ({ phase, carried = [] }) => phase === 'mutate' && carried.length > 0,
  },
];

/** Returns the newest feature that the entries use, or `undefined` if every function can serve them. */
export function newestFeatureOf(entries: readonly RoutingEntry[]): EntryFeature | undefined {
  return ENTRY_FEATURES.find(({ isUsedBy }) => entries.some(isUsedBy));
}

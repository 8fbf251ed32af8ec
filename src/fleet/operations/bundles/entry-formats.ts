/**
 * Which function can serve which webhooks. A function ignores the words of an entry's name that it does not know, and
 * so runs more policies for the call than it should.
 */
import type { RoutingEntry } from '#compiler/webhook';
import { hasRange } from '#engine/webhook';

/** The first store format in which an entry can have a range of policy names. */
export const NAME_RANGES_FORMAT = 9;

export interface EntryFeature {
  /** The first store format whose functions know it. */
  readonly format: number;
  /** The first release of that format. */
  readonly release: string;
  /** What an older function does. It completes "it …". */
  readonly harm: string;
  readonly isUsedBy: (entry: RoutingEntry) => boolean;
}

const RUNS_TWICE = 'runs some mutations twice';

/** The newest first. */
const ENTRY_FEATURES: readonly EntryFeature[] = [
  { format: NAME_RANGES_FORMAT, release: '0.8.0', harm: RUNS_TWICE, isUsedBy: ({ name }) => hasRange(name) },
  {
    format: 8,
    release: '0.7.0',
    harm: RUNS_TWICE,
    isUsedBy: ({ phase, name }) => phase === 'mutate' && /\b(?:events|rules)-/.test(name),
  },
  {
    format: 7,
    release: '0.6.0',
    harm: RUNS_TWICE,
    isUsedBy: ({ phase, carried = [] }) => phase === 'mutate' && carried.length > 0,
  },
];

/** `undefined` if every function can serve the entries. */
export function newestFeatureOf(entries: readonly RoutingEntry[]): EntryFeature | undefined {
  return ENTRY_FEATURES.find(({ isUsedBy }) => entries.some(isUsedBy));
}

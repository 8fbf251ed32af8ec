/** What `upgradeWarnings` cannot tell of an upgrade. */
import { KNOWN_VERSIONS, minorOf } from '#engine/kubernetes';

/** By the minor version that a step leads to. */
const NOTES: readonly (readonly [since: number, note: string])[] = [
  [
    32,
    'from 1.32 on, functions of strings and lists cost by their size: only a check with objects shows what exceeds the limit',
  ],
  [35, 'no real server of 1.35 was compared: its step is known from its source, and from the servers of 1.34 and 1.36'],
  [
    37,
    '1.37 also changes some costs, `lists.range`, sums of very large quantities, and when two structs are equal: only a check with objects shows these',
  ],
  [
    38,
    'no real server of 1.38 was compared: its step is known from its libraries, and its defaults are assumed to be those of 1.37',
  ],
  [
    38,
    '1.38 also changes the costs of errors, macros over an empty string, and quantities of 19 digits or more: only a check with objects shows these',
  ],
];

export interface UpgradeLimits {
  /** The parts of the upgrade of which nothing is known, such as `1.28 to 1.30`. */
  readonly unknown: readonly string[];
  readonly notes: readonly string[];
}

/** `from` and `to` are minor versions, such as `1.32`. */
export function upgradeLimits(from: string, to: string): UpgradeLimits {
  const [first, last] = [minorOf(from), minorOf(to)];
  const known = KNOWN_VERSIONS.map(minorOf);
  const outside = [
    [first, Math.min(last, ...known)],
    [Math.max(first, ...known), last],
  ] as const;
  return {
    unknown: outside.flatMap(([start, end]) => (start < end ? [`1.${start} to 1.${end}`] : [])),
    notes: [
      ...NOTES.flatMap(([since, note]) => (first < since && since <= last ? [note] : [])),
      ...(first < 36 ? ['fields, defaults and API versions that came or went before 1.36 are not compared'] : []),
    ],
  };
}

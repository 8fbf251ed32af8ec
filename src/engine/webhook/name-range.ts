/**
 * The words `from-<bound>` and `before-<bound>` restrict an entry to a range of policy names, so that another entry can
 * run between two of its policies. They are of store format 9.
 */

export interface NameRange {
  /** Inclusive. */
  readonly from?: string;
  /** Exclusive. */
  readonly before?: string;
}

/** Dots separate words, so a bound escapes them with `z`: `zone.a` becomes `zzonezda`. */
export function rangeWords(range: NameRange): readonly string[] {
  return Object.entries(range).map(([side, bound]) => `${side}-${bound.replaceAll('z', 'zz').replaceAll('.', 'zd')}`);
}

/** The range that the name of an entry states. */
export function rangeOf(entry: string): NameRange {
  const bounds = [...entry.matchAll(/(?:^|\.)(from|before)-([^.]+)/g)].map(([, side, bound = '']) => [
    side,
    bound.replace(/z./g, (escaped) => (escaped === 'zd' ? '.' : 'z')),
  ]);
  return Object.fromEntries(bounds);
}

export function hasRange(entry: string): boolean {
  return Object.keys(rangeOf(entry)).length > 0;
}

export function isInRange(policy: string, { from = '', before }: NameRange): boolean {
  return from <= policy && (before === undefined || policy < before);
}

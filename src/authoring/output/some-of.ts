const MOST_NAMED = 3;

/** `a, b, c and 2 more files`. A single further name is given instead. */
export function someOf(names: readonly string[], what: string): string {
  const more = names.length - MOST_NAMED;
  return more > 1 ? `${names.slice(0, MOST_NAMED).join(', ')} and ${more} more ${what}` : names.join(', ');
}

/** Writes a count with its noun: `1 error`, `2 errors`, `3 policies`. `shown` replaces the digits, as in `1,200 errors`. */
export function plural(count: number, noun: string, shown = String(count)): string {
  return `${shown} ${count === 1 ? noun : `${noun.replace(/(?<=[^aeiou])y$/, 'ie')}s`}`;
}

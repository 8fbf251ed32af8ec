/** Converts gator's assertions on messages to the `violations` of a test. */

import type { Input } from '../input.ts';

export interface MessageAssertion {
  /** A regular expression of JavaScript. */
  readonly pattern: string;
  /** Whether some message must match it, or none may. */
  readonly isWanted: boolean;
}

/**
 * Converts a regular expression of Go to one of JavaScript, or returns `undefined` if JavaScript cannot read it. One
 * validation joins its messages with `; `, so an anchor also fits there.
 */
export function goPatternToRegExp(message: Input): string | undefined {
  const pattern = message
    .string()
    // Go allows a backslash before any punctuation, and braces that are not a repetition.
    .replace(/\\(.)|\{\d+,?\d*\}|[{}]/g, (found, escaped?: string) => {
      if (escaped === undefined) return found.length === 1 ? `\\${found}` : found;
      return /[\w^$\\.*+?()[\]{}|/-]/.test(escaped) ? found.replace('\\-', '\\x2d') : escaped;
    })
    .replace(/^\^/, '(?:^|; )')
    .replace(/(?<!\\)\$$/, () => '(?:$|; )');
  try {
    new RegExp(pattern, 'u');
    return pattern;
  } catch {
    return undefined;
  }
}

/**
 * Returns an expectation for each failed validation: `/pattern/`, lookaheads for several assertions, or an empty string
 * for any message.
 *
 * `found` has the messages of a trial run, and decides where each wanted assertion goes. One that no message meets goes
 * to the first, and makes the test fail. An unwanted one goes to all.
 */
export function expectedViolations(
  assertions: readonly MessageAssertion[],
  found: readonly string[],
): readonly string[] {
  const placeOf = ({ pattern }: MessageAssertion): number =>
    Math.max(
      0,
      found.findIndex((text) => new RegExp(pattern, 'u').test(text)),
    );
  const count = found.length || Number(assertions.some(({ isWanted }) => isWanted));
  return Array.from({ length: count }, (_, index) => {
    const applying = assertions.filter((assertion) => !assertion.isWanted || placeOf(assertion) === index);
    const [first, second] = applying;
    if (!first) return '';
    if (first.isWanted && !second) return `/${first.pattern}/`;
    return `/^${applying.map(({ pattern, isWanted }) => `(?${isWanted ? '=' : '!'}.*(?:${pattern}))`).join('')}/`;
  });
}

/**
 * A node agent can have thirty excepted violations. As warnings they would hide the one that is new, so a response sums
 * them up. Audit annotations and records keep each of them.
 */
import { notedExceptions, type Outcome, warningText } from '#engine/policy';

/** More warnings than these become one. */
const MAX_KEPT = 2;

/**
 * Once the warnings of a request have 4,096 characters, the API server cuts each to this length
 * (apiserver/pkg/endpoints/filters/warning.go). That would remove the note of the exception, which comes last.
 */
const CUT_LENGTH = 256;
/** Other webhooks add their warnings, so a response counts on only half of the 4,096. */
const SAFE_TOTAL = 2_048;

export interface SortedWarnings {
  readonly real: readonly string[];
  readonly excepted: readonly string[];
}

/**
 * A message can imitate a note. That of its decision then differs from the warning (`withoutForgedNotes`), so it stays
 * real.
 */
export function sortedWarnings({ verdict, decisions }: Pick<Outcome, 'verdict' | 'decisions'>): SortedWarnings {
  const noted = new Set(
    decisions
      .filter(({ action, message }) => action === 'Warn' && notedExceptions(message).length > 0)
      .map(({ policy, binding = '', message }) => warningText(policy, binding, message)),
  );

  return {
    real: verdict.rawWarnings.filter((warning) => !noted.has(warning)),
    excepted: [...new Set(verdict.rawWarnings.filter((warning) => noted.has(warning)))],
  };
}

/** The real warnings, and then those about what is excepted, or their summary. */
export function quietWarnings({ real, excepted }: SortedWarnings): readonly string[] {
  const all = [...real, ...excepted];
  const mayLoseNote = excepted.some(({ length }) => length > CUT_LENGTH) && all.join('').length > SAFE_TOTAL;
  return excepted.length > MAX_KEPT || mayLoseNote ? [...real, summaryOf(excepted)] : all;
}

/** `7 violations are allowed by exception 'a', 'b' and 3 more`, with as many names as no cut would reach. */
function summaryOf(excepted: readonly string[]): string {
  const names = [...new Set(excepted.flatMap(notedExceptions))].map((name) => `'${name}'`);
  const subject = excepted.length === 1 ? '1 violation is' : `${excepted.length} violations are`;
  const naming = (count: number): string => {
    const rest = count < names.length ? ` and ${names.length - count} more` : '';
    return `${subject} allowed by exception ${names.slice(0, count).join(', ')}${rest}`;
  };

  let count = 1;
  while (count < names.length && naming(count + 1).length <= CUT_LENGTH) count++;
  return naming(count);
}

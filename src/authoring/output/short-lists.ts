/** Cuts the long lists of names in a diagnostic, for people. JSON keeps them whole. */
import type { Diagnostic } from '#engine/diagnostics';
import { someOf } from './some-of.ts';

/** Its message, in which each of its `lists` has only the first few names and the number of the others. */
export function shortMessage({ message, lists = [] }: Diagnostic): string {
  return lists.reduce((text, names) => text.replace(names.join(', '), () => someOf(names, 'names')), message);
}

/** Formats a diagnostic's short message and its help in one line. */
export function formatShortWarning(diagnostic: Diagnostic): string {
  return [shortMessage(diagnostic), ...(diagnostic.help ? [diagnostic.help] : [])].join('; ');
}

/** The line that says where to see all names, if one of the `lines` has a list that was cut. */
export function allNamesHint(lines: readonly string[], command: string): readonly string[] {
  const isCut = lines.some((line) => / and \d+ more \w/.test(line));
  return isCut ? [`\`${command}\` lists all names`] : [];
}

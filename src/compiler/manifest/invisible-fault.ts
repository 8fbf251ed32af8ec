/** A YAML parser takes a no-break space for a letter, and fails at some later line that is faultless. This finds the real cause. */
import { helpForInvisible, INVISIBLE_CHARACTER, meantByInvisible, nameOfInvisible } from '#engine/diagnostics';
import { SyntaxFault } from './yaml-events.ts';

const ALL = new RegExp(INVISIBLE_CHARACTER, 'gu');

/**
 * Finds the invisible character that keeps a text from parsing, if the text parses without such characters. Those in
 * comments and strings are harmless, so a bisection looks for the first one that the text cannot keep.
 */
export function invisibleFault(text: string, parses: (text: string) => boolean): SyntaxFault | undefined {
  const found = [...text.matchAll(ALL)];
  const parsesKeeping = (count: number): boolean => {
    const end = found[count]?.index ?? text.length;
    return parses(text.slice(0, end) + text.slice(end).replace(ALL, meantByInvisible));
  };
  if (found.length === 0 || !parsesKeeping(0)) return undefined;
  let [harmless, harmful] = [0, found.length];
  while (harmful - harmless > 1) {
    const middle = Math.floor((harmless + harmful) / 2);
    if (parsesKeeping(middle)) harmless = middle;
    else harmful = middle;
  }
  const { 0: character = '', index = 0 } = found[harmless] ?? {};
  return new SyntaxFault(
    `YAML does not allow ${nameOfInvisible(character)} here: ${helpForInvisible(character)}`,
    index,
  );
}

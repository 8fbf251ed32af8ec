/**
 * Writes strings so that every reader of YAML gets them back. The `yaml` library writes YAML 1.2, but kubectl, kustomize
 * and Helm read dialects of 1.1, where U+2028 ends a line and `[::1]` is an error. So the library chooses the style only
 * for a string that is clearly safe. Any other gets double quotes, on one line.
 */
import type { ScalarTag, SchemaOptions, Tags } from 'yaml';

/** Controls, format characters, separators and noncharacters, except the space, the tab and the line feed. */
const INVISIBLE = /(?![ \t\n])[\p{Cc}\p{Cf}\p{Cs}\p{Z}\p{Noncharacter_Code_Point}]/gu;

/** Helm deletes `<no value>` from all that it renders, and the command escapes a CI system's `##[` in all output. */
const REWRITTEN = /<(?=no value>)|#(?=#(?:vso|teamcity)?\[)/gi;

/** Numbers in any base, dates and times, with Go's forms such as `0X1F` and `1_0e3`; and the keys `<<` and `=`. */
const LIKE_ANOTHER_TYPE = /^(?:[-+._]*\d[-+._:\de]*$|[-+_]*0_*[box]|\d+-\d+-\d+[t ]+\d+:|<<$|=$)/i;

/** It begins and ends with a visible character, before at most one line feed. Other blocks need indicators. */
const SAFE_IN_BLOCK = /^\S(?:.*\S)?\n?$/s;

/** Without quotes, one line must not begin like an indicator or the marker of a document, nor have a tab. */
const UNSAFE_ON_ONE_LINE = /^(?:[?:]|---|\.\.\.)|\t/;

/** Between brackets, the dialects differ on `?`, on line breaks, and on a colon that is not inside a word. */
const UNSAFE_IN_FLOW = /[?\n]|(?<!\w):|:(?![\w/])/;

function isClearlySafe(text: string, isInFlow: boolean): boolean {
  if (text.search(INVISIBLE) >= 0 || text.search(REWRITTEN) >= 0 || LIKE_ANOTHER_TYPE.test(text)) return false;
  if (!text.includes('\n') && UNSAFE_ON_ONE_LINE.test(text)) return false;
  return SAFE_IN_BLOCK.test(text) && !(isInFlow && UNSAFE_IN_FLOW.test(text));
}

/** The text with escapes for all that a reader could take for something else. In a comment, they just stay visible. */
export function withEscapes(text: string): string {
  return text.replace(INVISIBLE, escapeOf).replace(REWRITTEN, escapeOf);
}

function escapeOf(character: string): string {
  const code = character.codePointAt(0) ?? 0;
  const hex = (digits: number): string => code.toString(16).padStart(digits, '0');
  if (code <= 0xff) return `\\x${hex(2)}`;
  return code <= 0xffff ? `\\u${hex(4)}` : `\\U${hex(8)}`;
}

/** YAML has no escape for half of a surrogate pair. The API server reads one in JSON as U+FFFD. */
function doubleQuoted(text: string): string {
  return withEscapes(JSON.stringify(text.replace(/\p{Cs}/gu, '\ufffd')));
}

function isStringTag(tag: Tags[number]): tag is ScalarTag {
  return typeof tag === 'object' && tag.tag === 'tag:yaml.org,2002:str';
}

function withSafeStrings(tag: ScalarTag): ScalarTag {
  return {
    ...tag,
    stringify(item, context, ...callbacks) {
      const text = String(item.value);
      // Only a parsed scalar has the type `PLAIN`, and its author's spelling stays. In quotes, `<<` and `yes` mean
      // something else.
      if (item.type === 'PLAIN' && item.source === text && !text.includes('\n')) return text;

      const isSafe = item.type === 'PLAIN' || isClearlySafe(text, context.inFlow === true);
      return (isSafe && tag.stringify?.(item, context, ...callbacks)) || doubleQuoted(text);
    },
  };
}

/** Options for each document of the `yaml` library that is written with strings of users. */
export const SAFE_STRINGS: SchemaOptions = {
  compat: 'yaml-1.1',
  customTags: (tags) => tags.map((tag) => (isStringTag(tag) ? withSafeStrings(tag) : tag)),
};

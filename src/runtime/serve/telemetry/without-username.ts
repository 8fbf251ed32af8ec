/**
 * Removes a user's name from the texts of records before they are stored (`review-records.ts`). A policy's
 * `messageExpression` can quote that name. Projects keep their own copies of policies, so the function cannot rely on
 * `lint` alone.
 */
import { escapeToken } from '#engine/jsonpatch';

const PLACEHOLDER = '<user>';
/** A short name of letters can be a part of another word, as `admin` is of `administrator`. */
const PLAIN_WORD = /^\p{L}{1,7}$/u;
const LETTER = /\p{L}/u;
/** The role of Kubernetes, which many messages name. It says nothing about a user called `admin`. */
const ROLE = 'cluster-admin';
/** The mark that `cutText` in `log.ts` puts at the end of a text that it has cut. */
const CUT = '…';
/** The fewest characters of a name that are replaced before a cut. Fewer are often the start of another word. */
const SHORTEST_CUT_NAME = 4;

/** Replaces the name with `<user>`: also in lower case, escaped for a JSON Pointer, or if a cut left only its start. */
export function withoutUsername(text: string, username: string | undefined): string {
  if (!username) return text;

  const inPointer = escapeToken(username);
  return [...new Set([username.toLowerCase(), username, inPointer])].reduce(withoutSpelling, text);
}

/** Replaces one spelling of the name. A short plain name stays where it is only a part of another word. */
function withoutSpelling(text: string, name: string): string {
  const replaced = text.replaceAll(name, (found, start: number) => {
    const end = start + found.length;
    const isInOtherWord = LETTER.test(text.charAt(start - 1) + text.charAt(end)) || text.endsWith(ROLE, end);
    return isInOtherWord && PLAIN_WORD.test(name) ? found : PLACEHOLDER;
  });
  return replaced.endsWith(CUT) ? withoutCutName(replaced.slice(0, -CUT.length), name) + CUT : replaced;
}

/** Replaces the start of the name at the end of a text that was cut. */
function withoutCutName(text: string, username: string): string {
  for (let length = Math.min(username.length, text.length); length >= SHORTEST_CUT_NAME; length--)
    if (text.endsWith(username.slice(0, length))) return text.slice(0, -length) + PLACEHOLDER;
  return text;
}

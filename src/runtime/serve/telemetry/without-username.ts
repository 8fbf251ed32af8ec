/** A `messageExpression` can quote the user. Projects keep their own copies of policies, so the function cannot rely on `lint` alone. */

const PLACEHOLDER = '<user>';
/** A name with such a neighbour is a part of another word, as `admin` in `cluster-admin`. */
const PART_OF_WORD = /[\p{L}\p{N}_-]/u;
/** How the log marks a text that it has cut. */
const CUT = '…';
/** Fewer characters before a cut tell nothing, and are often the start of another word. */
const SHORTEST_REST = 4;

/** The text with a placeholder wherever the name stands as a word, also if a cut has left only its start. */
export function withoutUsername(text: string, username: string | undefined): string {
  if (!username) return text;

  const replaced = text.replaceAll(username, (found, index: number) => {
    const neighbours = text.charAt(index - 1) + text.charAt(index + found.length);
    return PART_OF_WORD.test(neighbours) ? found : PLACEHOLDER;
  });
  return replaced.endsWith(CUT) ? withoutRest(replaced.slice(0, -CUT.length), username) + CUT : replaced;
}

function withoutRest(text: string, username: string): string {
  for (let length = Math.min(username.length, text.length); length >= SHORTEST_REST; length--)
    if (text.endsWith(username.slice(0, length))) return text.slice(0, -length) + PLACEHOLDER;
  return text;
}

/**
 * Parses a large JSON document as its text arrives, and never holds all of that text. V8 takes two bytes for each
 * character of a string that has a single `€`, so the text of a snapshot can need more memory than its objects.
 *
 * The items of each outermost list are parsed in pieces. What remains is a small outline, in which a list is its
 * number: `{"a": [{"x": 1}, {"x": 2}], "b": [[{"y": 3}]]}` has the outline `{"a": [0], "b": [[1]]}`.
 *
 * A string of the result keeps at most its own piece in memory.
 *
 * The function parses a snapshot like this if it is large, or is to be compacted (`serve/decider/object-kinds.ts`).
 */
import { isList, type Json, JsonError, parseJson, replaceValues } from '#engine/values';

export interface PieceParser {
  /** Takes the next chunk of the text, which may end anywhere. Throws `JsonError`. */
  write(text: string): void;
  /** Returns the parsed document, after the last chunk. Throws `JsonError`. */
  end(): Json;
}

/** The size of a piece in characters. A piece ends with the first item that reaches this. */
const PIECE_LENGTH = 32_000;

const QUOTE = 0x22; // "
const BACKSLASH = 0x5c; // \
const COMMA = 0x2c; // ,
const OPEN_LIST = 0x5b; // [
const CLOSE_LIST = 0x5d; // ]
const OPEN_OBJECT = 0x7b; // {
const CLOSE_OBJECT = 0x7d; // }

/** Creates a parser for one document. It only finds where to cut the text, and leaves the parsing to `parseJson`. */
export function createPieceParser(): PieceParser {
  /** The finished lists. The outline names each by its index here. */
  const lists: Json[][] = [];
  let outline = '';
  /** The text that is neither in the outline nor parsed yet. */
  let pending = '';
  /** The items of the list that is being read. */
  let items: Json[] = [];
  /** 0 outside a list, 1 between its items, and more inside an item. */
  let depth = 0;
  let isInString = false;
  let isEscaped = false;

  /** Parses a run of items, such as `{"x": 1}, {"x": 2}`, and adds them to the list that is being read. */
  const parsePiece = (piece: string, mayBeEmpty: boolean): void => {
    const parsed = parseJson(`[${piece}]`) as readonly Json[];
    if (parsed.length === 0 && !mayBeEmpty) throw new JsonError('a list lacks an item beside a comma', 0);
    for (const item of parsed) items.push(item);
  };

  const write = (text: string): void => {
    let start = 0;
    /** Consumes and returns the text up to the index `end`, with what is pending. The character at `end` is dropped. */
    const take = (end: number): string => {
      const taken = pending + text.slice(start, end);
      pending = '';
      start = end + 1;
      return taken;
    };
    /** Whether this index directly follows the `[` of the list that is being read. */
    const isAtListStart = (at: number): boolean => at === start && pending === '' && items.length === 0;

    for (let at = 0; at < text.length; at++) {
      const code = text.charCodeAt(at);

      if (isInString) {
        isInString = isEscaped || code !== QUOTE;
        isEscaped = !isEscaped && code === BACKSLASH;
      } else if (code === QUOTE) {
        isInString = true;
      } else if (depth === 0) {
        // Outside a list, all text up to the next `[` belongs to the outline.
        if (code !== OPEN_LIST) continue;
        outline += take(at);
        depth = 1;
      } else if (code === OPEN_LIST && depth === 1 && isAtListStart(at)) {
        // A list of lists belongs to the outline, because one of its lists can be most of the document.
        outline += `[${take(at)}`;
      } else if (code === OPEN_LIST || code === OPEN_OBJECT) {
        depth++;
      } else if (depth > 1) {
        if (code === CLOSE_LIST || code === CLOSE_OBJECT) depth--;
      } else if (code === COMMA && pending.length + at - start >= PIECE_LENGTH) {
        // A comma between two items, and the piece is long enough.
        parsePiece(take(at), false);
      } else if (code === CLOSE_LIST) {
        // The list ends: parse its last piece, and put its number into the outline.
        parsePiece(take(at), items.length === 0);
        outline += `[${lists.length}]`;
        lists.push(items);
        items = [];
        depth = 0;
      }
    }
    pending += text.slice(start);
  };

  const end = (): Json => {
    if (depth > 0) throw new JsonError('unexpected end of JSON text', 0);

    // Parse the outline, and replace each `[n]` in it with the list of that number.
    const listOf = (value: unknown): unknown =>
      isList(value) && typeof value[0] === 'number' ? lists[value[0]] : undefined;
    return replaceValues(parseJson(outline + pending), listOf) as Json;
  };

  return { write, end };
}

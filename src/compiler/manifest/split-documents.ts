/**
 * Splits a file into documents as kubectl does, holding only one of them at a time.
 *
 * k8s: apimachinery pkg/util/yaml. A file that starts with `{` is a stream of JSON objects, and becomes YAML where it stops being one.
 * YAML is cut at lines that start with `---`, before it is parsed.
 */
import { type Json, JsonError, parseJson, withBareNumbers } from '#engine/values';
import { MAX_YAML_DEPTH } from './yaml-faults.ts';

export interface DocumentText {
  readonly text: string;
  /** Where it starts in the file: the UTF-16 offset, and the line from 1. */
  readonly offset: number;
  readonly line: number;
  /** Set for valid JSON. `items` are the offsets in `text` of the objects in its field `items`. `keys` counts all keys. */
  readonly json?: { readonly value: Json; readonly items: readonly number[]; readonly keys: number };
}

/** The longest document, in characters. Parsing YAML takes several times the memory of parsing JSON. */
const MAX_LENGTH = { JSON: 128 * 2 ** 20, YAML: 32 * 2 ** 20 };

export class DocumentTooLarge extends Error {
  readonly line: number;

  constructor(format: keyof typeof MAX_LENGTH, line: number) {
    super(
      `a ${format} document is larger than the limit of ${MAX_LENGTH[format] / 2 ** 20} MiB; split it into several`,
    );
    this.line = line;
  }
}

/** The documents of a text that arrives in chunks. A YAML document includes its `---` line. Throws `DocumentTooLarge`. */
export function* splitDocuments(chunks: Iterable<string>): Generator<DocumentText> {
  const input = new Input(chunks[Symbol.iterator]());
  for (;;) {
    const object = input.find('JSON', jsonObjectIn);
    const value = object && jsonOf(input.text.slice(0, object.end));
    if (!object || value === undefined) break;
    yield { ...input.take(object.end), json: { value, items: object.items, keys: object.keys } };
  }
  while (input.text !== '' || input.extend()) {
    const end = input.find('YAML', (text) => text.indexOf('\n---') + 1 || undefined) ?? input.text.length;
    if (end > MAX_LENGTH.YAML && !/^\s*\{\s*"/.test(input.text)) throw new DocumentTooLarge('YAML', input.line);
    const document = input.take(end);
    if (/\S/.test(document.text)) yield document;
  }
}

/** Whether a document is too large to be parsed as YAML. Only broken JSON can be. */
export function exceedsYamlLimit(text: string): boolean {
  return text.length > MAX_LENGTH.YAML;
}

/** The number of line breaks between two offsets. */
export function countLines(text: string, start: number, end: number): number {
  const part = text.slice(start, end);
  let count = 0;
  for (let at = part.indexOf('\n'); at >= 0; at = part.indexOf('\n', at + 1)) count++;
  return count;
}

/** The part of the file that was read and not yet taken. */
class Input {
  text = '';
  line = 1;
  #offset = 0;
  readonly #chunks: Iterator<string>;

  constructor(chunks: Iterator<string>) {
    this.#chunks = chunks;
  }

  /** Reads until `search` has a result, or the file ends. */
  find<T>(format: keyof typeof MAX_LENGTH, search: (text: string) => T | undefined): T | undefined {
    for (;;) {
      const found = search(this.text);
      if (found !== undefined) return found;
      const isFull = this.text.length > MAX_LENGTH[format];
      if (!this.extend(MAX_LENGTH[format])) return undefined;
      if (isFull) throw new DocumentTooLarge(format, this.line);
    }
  }

  /** Doubles the text, so that searching it again from its start takes linear time. `false` at the end of the file. */
  extend(limit = 0): boolean {
    const before = this.text.length;
    while (this.text.length <= Math.max(before, Math.min(2 * before, limit))) {
      const chunk = this.#chunks.next();
      if (chunk.done) break;
      this.text += chunk.value;
    }
    return this.text.length > before;
  }

  take(length: number): DocumentText {
    const document = { text: this.text.slice(0, length), offset: this.#offset, line: this.line };
    this.line += countLines(this.text, 0, length);
    this.#offset += length;
    this.text = this.text.slice(length);
    return document;
  }
}

/** The extent of the object at the start of a text; `null` when none starts there or it nests too deeply, `undefined` when the text ends first. */
function jsonObjectIn(
  text: string,
): { readonly end: number; readonly items: readonly number[]; readonly keys: number } | null | undefined {
  const start = text.search(/\S/);
  if (start < 0) return undefined;
  if (text[start] !== '{') return null;
  const items: number[] = [];
  let depth = 0;
  let keys = 0;
  let isInItems = false;
  for (let at = start; at < text.length; at++) {
    const character = text[at];
    if (character === '"') {
      if (depth === 1) isInItems = text.startsWith('"items"', at);
      at = closingQuote(text, at);
    } else if (character === ':') {
      keys++;
    } else if (character === '{' || character === '[') {
      if (depth === MAX_YAML_DEPTH) return null;
      if (depth++ === 2 && isInItems) items.push(at);
    } else if ((character === '}' || character === ']') && --depth === 0) return { end: at + 1, items, keys };
  }
  return undefined;
}

/**
 * The offset of the quote that ends the string which opens at `start`, or the length of the text. A loop over the characters gets six times
 * slower once V8 has given it several of its kinds of string, such as slices and concatenations; `indexOf` does not.
 */
function closingQuote(text: string, start: number): number {
  for (let at = text.indexOf('"', start + 1); at >= 0; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text[at - 1 - backslashes] === '\\') backslashes++;
    if (backslashes % 2 === 0) return at;
  }
  return text.length;
}

function jsonOf(text: string): Json | undefined {
  try {
    // kubectl sends `1.0` as `1`.
    return withBareNumbers(parseJson(text));
  } catch (error) {
    if (error instanceof JsonError) return undefined;
    throw error;
  }
}

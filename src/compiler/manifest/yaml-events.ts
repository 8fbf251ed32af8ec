/**
 * Parses YAML in kubectl's dialect. kubectl's parser descends from libyaml, and accepts texts that YAML 1.2 refuses or reads otherwise.
 * Each such place is rewritten into YAML 1.2 with the same meaning, and the text is parsed again.
 */
import { COLLECTION_STYLE, EVENT_ID, type Event, parseEvents, SCALAR_STYLE, YAMLException } from 'js-yaml';

/** A document that cannot be read. `offset` is the place of the fault in its text. */
export class SyntaxFault extends Error {
  readonly offset: number;

  constructor(message: string, offset: number) {
    super(message);
    this.offset = offset;
  }
}

export interface Parsed {
  readonly events: readonly Event[];
  /** The rewritten text, to which the offsets of the events refer. */
  readonly text: string;
  /** Converts such an offset into one in the given text. */
  originalOffset(offset: number): number;
}

/** Puts `text` in the place of `length` characters. */
interface Rewrite {
  readonly at: number;
  readonly length: number;
  readonly text: string;
}

export const MAX_YAML_DEPTH = 200;
/** Bounds the characters that are parsed again after rewrites. */
const MAX_REPARSED = 200_000_000;

/** Parses a YAML text into events. Throws `SyntaxFault`. */
export function parseYaml(given: string): Parsed {
  let text = (given.endsWith('\n') ? given : `${given}\n`).replaceAll('\u0085', '\n');
  /** The rewrites of each round, the latest round first. */
  const rounds: (readonly Rewrite[])[] = [];
  const originalOffset = (offset: number): number => rounds.reduce(offsetBefore, offset);
  for (;;) {
    const result = tryParse(text);
    const rewrites = result instanceof SyntaxFault ? rewritesOfFault(text, result) : rewritesOfEvents(text, result);
    const [first] = rewrites;
    if (!first) {
      if (!(result instanceof SyntaxFault)) return { events: result, text, originalOffset };
      throw new SyntaxFault(result.message, Math.min(originalOffset(result.offset), given.trimEnd().length));
    }
    if (rounds.length * text.length > MAX_REPARSED)
      throw new SyntaxFault('too many lines are not valid YAML 1.2; reformat the file', originalOffset(first.at));
    rounds.unshift(rewrites);
    text = rewritten(text, rewrites);
  }
}

function tryParse(text: string): readonly Event[] | SyntaxFault {
  try {
    return parseEvents(text, { maxDepth: MAX_YAML_DEPTH });
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    const message = error.reason === 'deficient indentation' ? UNCLOSED : error.reason;
    return new SyntaxFault(message, error.mark?.position ?? 0);
  }
}

const UNCLOSED = 'a quote or bracket before this place is not closed';

function rewritesOfFault(text: string, { message, offset }: SyntaxFault): readonly Rewrite[] {
  const lineStart = text.lastIndexOf('\n', offset - 1) + 1;
  if (message === UNCLOSED) return indentation(text, lineStart);
  if (message === 'unknown escape sequence' && text[offset] === "'") return [{ at: offset, length: 1, text: 'x27' }];
  if (/^\S#/.test(text.slice(offset - 1, offset + 1))) return [space(offset)];
  if (/^-[,\]}]/.test(text.slice(offset, offset + 2))) return [{ at: offset, length: 1, text: '"-"' }];
  // The name of an alias ends before a colon. The parser notices that in its line, or in the next.
  const aliasKey = /\*[\w-]+(?=:\s)/.exec(text.slice(lineStart, offset + 1));
  if (aliasKey) return [space(lineStart + aliasKey.index + aliasKey[0].length)];
  const above = /\*[\w-]+(?=:\s+(?:#[^\n]*\n\s*)*$)/.exec(text.slice(0, lineStart));
  return above ? [space(above.index + above[0].length)] : [];
}

/** Inside quotes and brackets, libyaml ignores indentation. Indents the lines up to the first that can close them. */
function indentation(text: string, lineStart: number): readonly Rewrite[] {
  const before = text.slice(0, lineStart);
  const widest = (before.match(/^[ ?:-]+/gm) ?? []).reduce((most, { length }) => Math.max(most, length), 0);
  const padding = ' '.repeat(Math.min(widest + 1, MAX_INDENT));
  if (text.startsWith(padding, lineStart)) return [];
  // The parser tells what is open when the text ends here.
  const open = tryParse(`${before}${padding}`);
  const reason = open instanceof SyntaxFault ? open.message : '';
  const closer = reason.includes('single quoted') ? /'/ : reason.includes('double quoted') ? /"(?<![^\\]\\")/ : /[\]}]/;
  const length = text.slice(lineStart).search(closer);
  if (length < 0) return [];
  const lines = [...text.slice(lineStart - 1, lineStart + length).matchAll(/\n(?!\r?\n)/g)];
  return lines.map(({ index }) => ({ at: lineStart + index, length: 0, text: padding }));
}

const MAX_INDENT = 120;

/** The places where both dialects accept the text, and disagree about it. */
function rewritesOfEvents(text: string, events: readonly Event[]): readonly Rewrite[] {
  if (!/[\u2028\u2029?*]|:[,\]}]/.test(text)) return [];
  const rewrites: Rewrite[] = [];
  const inFlow: boolean[] = [];
  // Outside quotes, the line and paragraph separators of Unicode end a line, and with it a comment.
  const breaks: Rewrite[] = [];
  let unquoted = 0;
  const findBreaks = (end: number): void => {
    for (const { index } of text.slice(unquoted, end).matchAll(/[\u2028\u2029]/g))
      breaks.push({ at: unquoted + index, length: 1, text: '\n' });
  };
  for (const event of events) {
    if (event.type === EVENT_ID.POP) inFlow.pop();
    else if (event.type === EVENT_ID.DOCUMENT) inFlow.push(false);
    else if (event.type === EVENT_ID.ALIAS) {
      if (text[event.anchorEnd - 1] === ':') rewrites.push(space(event.anchorEnd - 1));
    } else if (event.type !== EVENT_ID.SCALAR) inFlow.push(event.style === COLLECTION_STYLE.FLOW);
    else if (event.style === SCALAR_STYLE.SINGLE_QUOTED || event.style === SCALAR_STYLE.DOUBLE_QUOTED) {
      findBreaks(event.valueStart);
      unquoted = event.valueEnd;
    } else if (inFlow.at(-1) && event.valueStart >= 0)
      rewrites.push(...flowScalar(text, event.valueStart, event.valueEnd));
  }
  findBreaks(text.length);
  return breaks.length > 0 ? breaks : rewrites;
}

/** In brackets, `?` always marks a key, and `:` marks a value only before white space. */
function flowScalar(text: string, start: number, end: number): readonly Rewrite[] {
  if (text[start] === '?') return [space(start + 1)];
  if (!/^:[,\]}]/.test(text.slice(end, end + 2))) return [];
  return [{ at: start, length: end + 1 - start, text: `'${text.slice(start, end + 1).replaceAll("'", "''")}'` }];
}

function space(at: number): Rewrite {
  return { at, length: 0, text: ' ' };
}

/** `rewrites` are in the order of the text. */
function rewritten(text: string, rewrites: readonly Rewrite[]): string {
  let [result, end] = ['', 0];
  for (const rewrite of rewrites) {
    result += text.slice(end, rewrite.at) + rewrite.text;
    end = rewrite.at + rewrite.length;
  }
  return result + text.slice(end);
}

function offsetBefore(offset: number, rewrites: readonly Rewrite[]): number {
  let before = offset;
  for (const { at, length, text } of rewrites) {
    if (before <= at) break;
    before = Math.max(at, before - text.length + length);
  }
  return before;
}

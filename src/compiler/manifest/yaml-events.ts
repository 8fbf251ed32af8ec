/**
 * Parses YAML in kubectl's dialect. kubectl's parser descends from libyaml, and accepts texts that YAML 1.2 refuses or reads otherwise.
 * Each such place is rewritten into YAML 1.2 with the same meaning, and the text is parsed again.
 */
import { COLLECTION_STYLE, EVENT_ID, type Event, SCALAR_STYLE, type ScalarEvent } from 'js-yaml';
import { type OpenConstruct, openConstructOf, type ParserFault, tryParse } from './yaml-faults.ts';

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
    const rewrites = 'fault' in result ? rewritesOfFault(text, result.fault) : rewritesOfEvents(text, result.events);
    const [first] = rewrites;
    if (!first) {
      if ('events' in result) return { events: result.events, text, originalOffset };

      const { message, offset } = result.fault;
      throw new SyntaxFault(message, Math.min(originalOffset(offset), given.trimEnd().length));
    }

    if (rounds.length * text.length > MAX_REPARSED)
      throw new SyntaxFault('too many lines are not valid YAML 1.2; reformat the file', originalOffset(first.at));
    rounds.unshift(rewrites);
    text = rewritten(text, rewrites);
  }
}

/** Rewrites a place that YAML 1.2 refuses and libyaml accepts. Empty if libyaml refuses it too. */
function rewritesOfFault(text: string, { kind, offset }: ParserFault): readonly Rewrite[] {
  const lineStart = text.lastIndexOf('\n', offset - 1) + 1;
  if (kind === 'underIndented') return indentation(text, lineStart);

  // `"it\'s"` becomes `"it\x27s"`.
  if (kind === 'unknownEscape' && text[offset] === "'") return [{ at: offset, length: 1, text: 'x27' }];
  // `"a"# note` becomes `"a" # note`.
  if (/^\S#/.test(text.slice(offset - 1, offset + 1))) return [space(offset)];
  // `[-]` becomes `["-"]`.
  if (/^-[,\]}]/.test(text.slice(offset, offset + 2))) return [{ at: offset, length: 1, text: '"-"' }];

  return aliasAsKey(text, lineStart, offset);
}

/**
 * `*name: 1` becomes `*name : 1`, because in libyaml the name of an alias ends before a colon. The parser notices the
 * fault in the line of the alias, or in the next.
 */
function aliasAsKey(text: string, lineStart: number, offset: number): readonly Rewrite[] {
  const inLine = /\*[\w-]+(?=:\s)/.exec(text.slice(lineStart, offset + 1));
  if (inLine) return [space(lineStart + inLine.index + inLine[0].length)];

  const above = /\*[\w-]+(?=:\s+(?:#[^\n]*\n\s*)*$)/.exec(text.slice(0, lineStart));
  return above ? [space(above.index + above[0].length)] : [];
}

const MAX_INDENT = 120;

/** What can close each construct. A double quote after one backslash is escaped. */
const CLOSERS: Readonly<Record<OpenConstruct, RegExp>> = {
  singleQuote: /'/,
  doubleQuote: /"(?<![^\\]\\")/,
  bracket: /[\]}]/,
};

/** Inside quotes and brackets, libyaml ignores indentation. Indents the lines up to the first that can close them. */
function indentation(text: string, lineStart: number): readonly Rewrite[] {
  const before = text.slice(0, lineStart);
  const widest = (before.match(/^[ ?:-]+/gm) ?? []).reduce((most, { length }) => Math.max(most, length), 0);
  const padding = ' '.repeat(Math.min(widest + 1, MAX_INDENT));
  if (text.startsWith(padding, lineStart)) return [];

  const closer = CLOSERS[openConstructOf(`${before}${padding}`)];
  const distance = text.slice(lineStart).search(closer);
  if (distance < 0) return [];

  const breaksBeforeContent = [...text.slice(lineStart - 1, lineStart + distance).matchAll(/\n(?!\r?\n)/g)];
  return breaksBeforeContent.map(({ index }) => ({ at: lineStart + index, length: 0, text: padding }));
}

/** Rewrites the places where both dialects accept the text, and disagree about it. */
function rewritesOfEvents(text: string, events: readonly Event[]): readonly Rewrite[] {
  // Each such place has one of these characters.
  if (!/[\u2028\u2029?*]|:[,\]}]/.test(text)) return [];

  // A line break changes what the other places mean, so those wait for the next round.
  const breaks = unicodeBreaks(text, events);
  return breaks.length > 0 ? breaks : indicators(text, events);
}

function isQuoted({ style }: ScalarEvent): boolean {
  return style === SCALAR_STYLE.SINGLE_QUOTED || style === SCALAR_STYLE.DOUBLE_QUOTED;
}

/** Outside quotes, the line and paragraph separators of Unicode end a line, and with it a comment. */
function unicodeBreaks(text: string, events: readonly Event[]): readonly Rewrite[] {
  const breaks: Rewrite[] = [];
  const findBreaks = (start: number, end: number): void => {
    for (const { index } of text.slice(start, end).matchAll(/[\u2028\u2029]/g))
      breaks.push({ at: start + index, length: 1, text: '\n' });
  };

  let afterQuotes = 0;
  for (const event of events) {
    if (event.type !== EVENT_ID.SCALAR || !isQuoted(event)) continue;
    findBreaks(afterQuotes, event.valueStart);
    afterQuotes = event.valueEnd;
  }
  findBreaks(afterQuotes, text.length);
  return breaks;
}

/** Rewrites a colon that has become a part of an alias's name, and the plain scalars in brackets. */
function indicators(text: string, events: readonly Event[]): readonly Rewrite[] {
  const rewrites: Rewrite[] = [];
  /** For each open document and collection, whether it is written in brackets. */
  const inFlow: boolean[] = [];

  for (const event of events) {
    switch (event.type) {
      case EVENT_ID.POP:
        inFlow.pop();
        break;
      case EVENT_ID.DOCUMENT:
        inFlow.push(false);
        break;
      case EVENT_ID.ALIAS:
        if (text[event.anchorEnd - 1] === ':') rewrites.push(space(event.anchorEnd - 1));
        break;
      case EVENT_ID.SCALAR:
        if (inFlow.at(-1) && !isQuoted(event) && event.valueStart >= 0)
          rewrites.push(...flowScalar(text, event.valueStart, event.valueEnd));
        break;
      default:
        inFlow.push(event.style === COLLECTION_STYLE.FLOW);
    }
  }
  return rewrites;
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

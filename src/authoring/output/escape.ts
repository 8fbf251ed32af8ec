/** Keeps users' text from being read as anything but text: by a terminal, a shell, a Markdown renderer or a URI parser. */
import type { Io } from './io.ts';

/** Control characters, line separators, and the marks that reorder text. */
const INVISIBLE = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;

/** The start of what GitHub Actions takes for a command when a line of a log begins with it. */
const WORKFLOW_COMMAND = /:(?<!\S:)(?=:[a-z-]{4})/gi;

/** The start of `##[error]`, `##vso[` or `##teamcity[`, which GitHub Actions, Azure Pipelines and TeamCity obey anywhere in a line. */
const LOG_COMMAND = /#(?=#(?:vso|teamcity)?\[)/gi;

/** A text for one line of a terminal. Line breaks and tabs become a space, other control characters `\u001b`. */
export function oneLine(text: string): string {
  return text
    .replace(/[\t\r\n][\t\r\n ]*/g, ' ')
    .replace(INVISIBLE, unicodeEscape)
    .replace(WORKFLOW_COMMAND, unicodeEscape);
}

/** Streams that pass no control character but line breaks, tabs and the colours of `paint`, and no `LOG_COMMAND`. JSON keeps its value. */
export function withoutControls(io: Io): Io {
  const clean = (text: string, hasColours: boolean): string =>
    text.replace(hasColours ? CONTROL_BUT_COLOUR : CONTROL, unicodeEscape).replace(LOG_COMMAND, unicodeEscape);
  return {
    ...io,
    out: (text) => io.out(typeof text === 'string' ? clean(text, io.colours) : text),
    err: (text) => io.err(clean(text, io.errorColours)),
    progress: (text) => io.progress(oneLine(text)),
  };
}

const CONTROL = /[\0-\b\v\f\x0e-\x1f\x7f-\x9f]|\r(?!\n)/g;
const CONTROL_BUT_COLOUR = new RegExp(`(?!\x1b\\[(?:[12]|22|3[12369])m)(?:${CONTROL.source})`, 'g');

function unicodeEscape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

/** A command on one line that a shell splits into exactly these words. Control characters need the `$'…'` of bash and zsh. */
export function shellCommand(words: readonly string[]): string {
  return words.map(shellWord).join(' ');
}

function shellWord(word: string): string {
  if (/^[\w./@:,+-][\w./@:,+=-]*$/.test(word)) return word;
  const bytes = (character: string): string => encodeURIComponent(character).replaceAll('%', '\\x');
  return `'${word.replaceAll("'", "'\\''").replace(INVISIBLE, (character) => `'$'${bytes(character)}''`)}'`;
}

/** A text for a cell of a Markdown table. As a code span it makes no tag, link, mention or emoji. */
export function markdownCell(text: string): string {
  const line = oneLine(text);
  if (!/[^a-z\d ,;.:/-]|www\.|:\/\/|:[\w-]+:/i.test(line)) return line;
  const longest = (line.match(/`+/g) ?? []).reduce((most, { length }) => Math.max(most, length), 0);
  const fence = '`'.repeat(longest + 1);
  // Renderers disagree about a backslash before an escaped `|`, so none is in a span.
  return line
    .split('|')
    .map((part) => (part.trim() === '' ? part : `${fence} ${part} ${fence}`))
    .join('&#124;');
}

/** A path as a URI reference: relative if the path is. */
export function uriOfPath(path: string): string {
  const encoded = path
    .replace(/\p{Cs}/gu, '\ufffd')
    .split('/')
    .map(encodeURIComponent)
    .join('/');
  return path.startsWith('/') ? `file://${encoded}` : encoded;
}

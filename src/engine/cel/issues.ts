/**
 * What can be wrong with an expression. A row of `TEXTS` is a code, its arguments, and the API server's own text made
 * of them: no other file words these texts.
 */
import { FORMAT_RULES, type FormatVerb } from './library/string-format.ts';
import { TOKEN_KINDS, type Token, type TokenKind } from './syntax/tokens.ts';
import { type CelType, runtimeTypeText, typeText } from './values/types.ts';

const TEXTS = {
  // limits
  'expression-too-long': ({ size, limit }: { size: number; limit: number }) =>
    `expression code point size exceeds limit: size: ${size}, limit ${limit}`,
  'expression-too-nested': ({ limit }: { limit: number }) => `expression recursion limit exceeded: ${limit}`,
  'tree-too-deep': () => 'max recursion depth exceeded',

  // tokens
  'unrecognized-text': ({ text }: { text: string }) => syntaxError(`token recognition error at: '${escaped(text)}'`),
  'missing-token': ({ found, expected }: { found: Token; expected: TokenKind }) =>
    syntaxError(`missing ${tokenName(expected)} at '${found.text}'`),
  'extraneous-token': ({ found, expected }: Expectation) =>
    syntaxError(`extraneous input '${found.text}' expecting ${tokenNames(expected)}`),
  'mismatched-token': ({ found, expected }: Expectation) =>
    syntaxError(`mismatched input '${found.text}' expecting ${tokenNames(expected)}`),
  /** `before`: the text from the token before up to this one. */
  'no-alternative': ({ found, before }: { found: Token; before: string }) =>
    syntaxError(`no viable alternative at input '${before}${found.kind === 'EOF' ? '' : found.text}'`),
  'reserved-name': ({ name }: { name: string }) => `reserved identifier: ${name}`,
  'quoted-name': () => "unsupported syntax: '`'",
  'missing-name': () => 'unsupported ident kind',

  // literals
  'number-out-of-range': ({ type }: { type: 'int' | 'uint' | 'double' }) => `invalid ${type} literal`,
  'invalid-code-point': () => 'invalid unicode code point',
  'unicode-escape-in-bytes': () => 'unable to unescape string',

  // macros
  'has-without-field': () => 'invalid argument to has() macro',
  'macro-variable': ({ macro }: { macro: string }) => MACRO_VARIABLE_TEXTS[macro] ?? 'argument must be a simple name',
  'macro-variable-repeated': ({ name }: { name: string }) => `duplicate variable name: ${name}`,
  'macro-variable-reserved': () => 'iteration variable overwrites accumulator variable',
  'sort-target': () => 'sortBy can only be applied to a list, identifier, comprehension, call or select expression',

  // names and types
  'undeclared-reference': ({ name, similar }: Undeclared) =>
    `undeclared reference to '${name}'${similar ? suggestion(name, similar) : " (in container '')"}`,
  'undefined-field': ({ field }: { field: string; type: string }) => `undefined field '${field}'`,
  'no-fields': ({ type }: { type: CelType }) =>
    // k8s: cel-go takes types of this package for messages, and looks for their definition
    type.name.startsWith('kubernetes.')
      ? `unexpected failed resolution of '${type.name}'`
      : `type '${typeText(type)}' does not support field selection`,
  'no-overload': ({ name, target, args }: { name: string; target: CelType | undefined; args: readonly CelType[] }) =>
    `found no matching overload for '${name}' applied to '${callText(target, args)}'`,
  'type-mismatch': ({ expected, found }: Mismatch) => mismatch(expected, found),
  'not-iterable': ({ type }: { type: CelType }) =>
    `expression of type '${typeText(type)}' cannot be range of a comprehension (must be list, map, or dynamic)`,
  'not-a-type': ({ type }: { type: CelType }) => `'${typeText(type)}' is not a type`,
  'not-a-message-type': ({ type }: { type: CelType }) => `'${type.name}' is not a message type`,
  'field-type-mismatch': ({ field, expected, found }: FieldMismatch) =>
    `expected type of field '${field}' is '${expected ? typeText(expected) : ''}' but provided type is '${typeText(found)}'`,

  // literals that Kubernetes' validators judge
  'mixed-types': ({ expected, found }: Mismatch) => mismatch(expected, found),
  'invalid-argument': ({ name }: { name: 'duration' | 'timestamp' | 'matches' }) => `invalid ${name} argument`,
  'invalid-format': ({ reason }: { reason: string }) => reason,
  'format-argument': ({ verb, found }: { verb: FormatVerb; found: CelType }) =>
    `error during formatting: ${FORMAT_RULES[verb]}, was given ${runtimeTypeText(found)}`,
  'unused-format-arguments': ({ used, given }: { used: number; given: number }) =>
    `too many arguments supplied to string.format (expected ${used}, got ${given})`,
};

type Texts = typeof TEXTS;

/** What is wrong: a code with its arguments. */
export type Fault = {
  readonly [Code in keyof Texts]: { readonly code: Code } & (Parameters<Texts[Code]> extends [infer Arguments]
    ? Readonly<Arguments>
    : unknown);
}[keyof Texts];

/** A fault with its place. */
export type Issue = Fault & {
  /** UTF-16 offset in the expression; `undefined` for faults of the whole. */
  readonly offset: number | undefined;
};

/** The API server's text of a fault, without its place. */
export function faultText(fault: Fault): string {
  const text = TEXTS[fault.code] as (fault: Fault) => string;
  return text(fault);
}

interface Expectation {
  found: Token;
  expected: readonly TokenKind[];
}

interface Undeclared {
  name: string;
  kind: 'name' | 'function' | 'type';
  /** Only dialects with `nameSuggestions` have it. */
  similar?: readonly string[];
}

interface Mismatch {
  expected: CelType;
  found: CelType;
}

interface FieldMismatch {
  field: string;
  /** `undefined` for a field that is declared without a type. */
  expected: CelType | undefined;
  found: CelType;
}

function suggestion(name: string, similar: readonly string[]): string {
  if (similar.length === 0 || similar[0] === name) return '';
  return ` (did you mean ${similar.map((other) => `'${other}'`).join(' or ')}?)`;
}

function mismatch(expected: CelType, found: CelType): string {
  return `expected type '${typeText(expected)}' but found '${typeText(found)}'`;
}

/** The types that a call was given: `(int, string)`, or `string.(int)` for a method. */
export function callText(target: CelType | undefined, args: readonly CelType[]): string {
  return `${target ? `${typeText(target)}.` : ''}(${args.map(typeText).join(', ')})`;
}

/** Macros whose authors worded the same fault differently. */
const MACRO_VARIABLE_TEXTS: Readonly<Record<string, string>> = {
  map: 'argument is not an identifier',
  filter: 'argument is not an identifier',
  sortBy: 'argument is not an identifier',
  optMap: 'optMap() variable name must be a simple identifier',
  optFlatMap: 'optFlatMap() variable name must be a simple identifier',
};

function syntaxError(text: string): string {
  return `Syntax error: ${text}`;
}

function tokenName(kind: TokenKind): string {
  if (kind === 'EOF') return '<EOF>';
  return /^[A-Z]/.test(kind) ? kind : `'${kind}'`;
}

function tokenNames(kinds: readonly TokenKind[]): string {
  const names = TOKEN_KINDS.filter((kind) => kinds.includes(kind)).map(tokenName);
  return names.length === 1 ? String(names[0]) : `{${names.join(', ')}}`;
}

function escaped(text: string): string {
  return text.replaceAll('\n', '\\n').replaceAll('\r', '\\r').replaceAll('\t', '\\t');
}

const MAX_SHOWN = 100;
const MAX_SNIPPET = 16384;

/** All issues as cel-go displays them: blocks sorted by place, each with the line and a caret. */
export function displayIssues(source: string, issues: readonly Issue[]): string {
  const placed = issues.map((issue) => ({ issue, ...locate(source, issue.offset) }));
  placed.sort((a, b) => a.line - b.line || a.column - b.column);
  const blocks = placed.slice(0, MAX_SHOWN).map(({ issue, line, column }) => {
    const head = `ERROR: <input>:${line}:${column + 1}: ${faultText(issue)}`;
    const snippet = line < 1 ? undefined : sourceLine(source, line);
    return snippet === undefined || snippet.length > MAX_SNIPPET || source === ''
      ? head
      : head + caret(snippet, column);
  });
  if (issues.length > MAX_SHOWN) blocks.push(`${issues.length - MAX_SHOWN} more errors were truncated`);
  return blocks.join('\n');
}

/** One-based line and zero-based column in code points. */
function locate(source: string, offset: number | undefined): { line: number; column: number } {
  if (offset === undefined) return { line: -1, column: -1 };
  if (source === '') return { line: 1, column: -1 };
  const before = source.slice(0, offset);
  const start = before.lastIndexOf('\n') + 1;
  return { line: before.split('\n').length, column: [...before.slice(start)].length };
}

function sourceLine(source: string, line: number): string | undefined {
  return source.split('\n')[line - 1];
}

/** Characters beyond ASCII are underlined with full-width marks, as in cel-go. */
function caret(line: string, column: number): string {
  const shown = line.replaceAll('\t', ' ');
  const runes = [...line];
  let marks = '';
  for (let index = 0; index < column; index++) marks += isWide(runes[index]) ? '\uff0e' : '.';
  return `\n | ${shown}\n | ${marks}${isWide(runes[column]) ? '\uff3e' : '^'}`;
}

function isWide(rune: string | undefined): boolean {
  return rune !== undefined && (rune.codePointAt(0) ?? 0) > 0x7f;
}

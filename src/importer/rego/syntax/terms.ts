/** Parses the terms of Rego, by recursive descent. parse.ts has the rules and statements. */

import { normalizeInt } from '#engine/values';
import { type CollectionKind, type RegoBody, type RegoTerm, scalarTerm, stringInTerm } from './ast.ts';
import type { RegoTokenReader } from './tokens.ts';

/**
 * The state of the parser. A term can hold a body, so parse.ts passes its function for that, which avoids a cycle of
 * imports.
 */
export interface Parser {
  readonly tokens: RegoTokenReader;
  /** Reads statements, and the symbol that closes them. */
  readonly body: (close: string) => RegoBody;
}

/** Operators with their built-in functions. A later row binds tighter. */
const OPERATORS: readonly ReadonlyMap<string, string>[] = [
  { in: 'internal.member_2' },
  { '==': 'equal', '!=': 'neq', '<': 'lt', '<=': 'lte', '>': 'gt', '>=': 'gte' },
  { '|': 'or' },
  { '&': 'and' },
  { '+': 'plus', '-': 'minus' },
  { '*': 'mul', '/': 'div', '%': 'rem' },
].map((row) => new Map(Object.entries(row)));

const WORDS: ReadonlyMap<string, RegoTerm> = new Map([
  ['true', scalarTerm(true)],
  ['false', scalarTerm(false)],
  ['null', scalarTerm(null)],
]);

const KEYWORDS = ['not', 'some', 'with', 'as', 'else', 'default', 'package', 'import'];

/**
 * Parses a term. It ends at the operator `stop`, where that belongs to the construct around it: `[x | …]`,
 * `some x in …`.
 */
export function parseTerm(parser: Parser, stop = ''): RegoTerm {
  return parser.tokens.nested(() => parseOperation(parser, 0, stop));
}

/**
 * Parses a chain of the operators in this row of `OPERATORS`, which group to the left. Beyond the last row, it parses
 * an operand.
 */
function parseOperation(parser: Parser, level: number, stop: string): RegoTerm {
  const { tokens } = parser;
  const row = OPERATORS[level];
  if (!row) return withSuffixes(parser, parsePrimary(parser));

  // Each operator of a chain makes the tree one level deeper.
  const extended = (left: RegoTerm): RegoTerm => {
    const name = tokens.sees(stop) ? undefined : row.get(tokens.peek().text);
    if (name === undefined) return left;
    tokens.next();
    return tokens.nested(() => extended({ kind: 'call', name, args: [left, parseOperation(parser, level + 1, stop)] }));
  };

  return extended(parseOperation(parser, level + 1, stop));
}

/** Parses a scalar, a variable, a collection, a negation, or a term in parentheses. */
function parsePrimary(parser: Parser): RegoTerm {
  const { tokens } = parser;
  const { kind, text } = tokens.peek();
  if (kind === 'number') return parseNumber(tokens, '');
  if (kind === 'string') return parseString(tokens);
  if (kind === 'name' && !KEYWORDS.includes(text))
    return WORDS.get(tokens.next().text) ?? { kind: 'variable', name: text };
  if (tokens.takes('[')) return parseCollection(parser, 'array', ']');
  if (tokens.takes('{')) return parseCollection(parser, 'set', '}');

  if (tokens.takes('-')) {
    if (tokens.peek().kind === 'number') return parseNumber(tokens, '-');
    return {
      kind: 'call',
      name: 'minus',
      args: [scalarTerm(0), tokens.nested(() => parseOperation(parser, Infinity, ''))],
    };
  }

  if (!tokens.takes('(')) return tokens.expected('a term');

  const inner = parseMembership(parser);
  tokens.expect(')');
  return inner;
}

/** Parses a term, or `key, value in collection`. */
export function parseMembership(parser: Parser): RegoTerm {
  const first = parseTerm(parser);
  if (!parser.tokens.takes(',')) return first;
  const value = parseTerm(parser, 'in');
  parser.tokens.expect('in');
  return { kind: 'call', name: 'internal.member_3', args: [first, value, parseTerm(parser)] };
}

const MAX_DIGITS = 100;

function parseNumber(tokens: RegoTokenReader, sign: string): RegoTerm {
  const text = sign + tokens.peek().text;
  if (text.length > MAX_DIGITS || !Number.isFinite(Number(text))) tokens.fail('the number is too large');
  tokens.next();
  const isWhole = /^-?\d+$/.test(text);
  if (isWhole || Number.isInteger(Number(text))) return scalarTerm(normalizeInt(BigInt(isWhole ? text : Number(text))));
  return scalarTerm(Number(text));
}

function parseString(tokens: RegoTokenReader): RegoTerm {
  const { text } = tokens.peek();
  const value = text.startsWith('`') ? text.slice(1, -1) : unquoted(text);
  if (value === undefined) return tokens.fail('the string has an escape that JSON lacks; write it in backquotes');
  tokens.next();
  return scalarTerm(value);
}

function unquoted(text: string): string | undefined {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/**
 * Parses a collection or a comprehension, after its opening bracket. What begins like a set is an object if it is empty
 * or has a colon.
 */
function parseCollection(parser: Parser, shape: 'array' | 'set', close: string): RegoTerm {
  const { tokens } = parser;
  if (tokens.takes(close)) return shape === 'array' ? { kind: shape, items: [] } : { kind: 'object', entries: [] };

  const comprehension = (made: CollectionKind, key: RegoTerm, value: RegoTerm): RegoTerm => {
    return { kind: 'comprehension', shape: made, key, value, body: parser.body(close) };
  };
  const first = parseTerm(parser, '|');
  if (tokens.takes('|')) return comprehension(shape, scalarTerm(null), first);
  if (shape === 'array' || !tokens.takes(':'))
    return { kind: shape, items: [first, ...parseLaterItems(tokens, close, () => parseTerm(parser))] };

  const value = parseTerm(parser, '|');
  if (tokens.takes('|')) return comprehension('object', first, value);

  const entry = (): readonly [RegoTerm, RegoTerm] => {
    const key = parseTerm(parser);
    tokens.expect(':');
    return [key, parseTerm(parser)];
  };

  return { kind: 'object', entries: [[first, value], ...parseLaterItems(tokens, close, entry)] };
}

/** Parses the items after the first, and the closing bracket. The last item may have a comma too. */
function parseLaterItems<Item>(tokens: RegoTokenReader, close: string, read: () => Item): readonly Item[] {
  const items: Item[] = [];
  while (tokens.takes(',') && !tokens.sees(close)) items.push(read());
  tokens.expect(close);
  return items;
}

/** Parses the arguments of a call, after the opening parenthesis. */
export function parseArguments(parser: Parser): readonly RegoTerm[] {
  if (parser.tokens.takes(')')) return [];
  return [parseTerm(parser), ...parseLaterItems(parser.tokens, ')', () => parseTerm(parser))];
}

/** Parses any number of `.name` and `[term]`. */
export function parsePath(parser: Parser): readonly RegoTerm[] {
  const { tokens } = parser;
  const path: RegoTerm[] = [];
  for (;;) {
    if (tokens.takesAttached('.')) path.push(scalarTerm(tokens.name()));
    else if (tokens.takesAttached('[')) {
      path.push(parseTerm(parser));
      tokens.expect(']');
    } else return path;
  }
}

/** Parses the path and the calls that follow a term, as in `a.b(c)[0]`. `set()` is the empty set. */
function withSuffixes(parser: Parser, head: RegoTerm): RegoTerm {
  const { tokens } = parser;
  const path = parsePath(parser);
  if (!tokens.takesAttached('(')) return path.length === 0 ? head : { kind: 'reference', head, path };

  const parts = [head.kind === 'variable' ? head.name : undefined, ...path.map(stringInTerm)];
  if (parts.includes(undefined)) tokens.fail('only a name can be called');

  const name = parts.join('.');
  const args = parseArguments(parser);
  const isEmptySet = name === 'set' && args.length === 0;
  return withSuffixes(parser, isEmptySet ? { kind: 'set', items: [] } : { kind: 'call', name, args });
}

/**
 * Parses a module of Rego v0 or v1. The versions differ in what they refuse, not in what a text means, and Gatekeeper has accepted the
 * template. So `if`, `contains`, `in` and `every` are keywords wherever a name could not stand.
 */

import type { Input } from '../../input.ts';
import {
  type Body,
  type Clause,
  type Iteration,
  type Literal,
  type Module,
  type Rule,
  type Statement,
  scalar,
  stringIn,
  type Term,
  WILDCARD,
} from './ast.ts';
import { type Parser, parseArguments, parseMembership, parsePath, parseTerm } from './terms.ts';
import { TokenReader } from './tokens.ts';

/** The most statements in one body. Each can nest the translation one level deeper, and so takes stack. */
export const MAX_STATEMENTS = 200;

/** `source` holds the text. Throws `Unsupported`, with the line. */
export function parseModule(source: Input): Module {
  const tokens = new TokenReader(source);
  const parser: Parser = { tokens, body: (close) => tokens.nested(() => statements(parser, close)) };
  tokens.expect('package');
  const packagePath = dottedName(parser);
  const imports = new Map<string, readonly string[]>();
  const rules: Rule[] = [];
  while (tokens.peek().kind !== 'end') {
    if (tokens.takes(';')) continue;
    if (!tokens.takes('import')) {
      rules.push(...rulesOfHead(parser));
      continue;
    }
    const path = dottedName(parser);
    const alias = tokens.takes('as') ? tokens.name() : (path.at(-1) ?? '');
    if (path[0] === 'data' || path[0] === 'input') imports.set(alias, path);
    else if (!/^(?:rego\.v1|future\.keywords(?:\.(?:in|if|every|contains))?)$/.test(path.join('.')))
      tokens.fail(`the import \`${path.join('.')}\` is not known`);
  }
  return { packagePath, imports, rules };
}

function dottedName(parser: Parser): readonly string[] {
  const first = parser.tokens.name();
  return [first, ...parsePath(parser).map((part) => stringIn(part) ?? parser.tokens.fail('expected a constant path'))];
}

/** One head can have several bodies: `p { a } { b }`. */
function rulesOfHead(parser: Parser): readonly Rule[] {
  const { tokens } = parser;
  const { place } = tokens;
  const isDefault = tokens.takes('default');
  const name = [scalar(tokens.name()), ...parsePath(parser)];
  const parameters = tokens.takesAttached('(') ? parseArguments(parser) : undefined;
  const member = tokens.peek().gap !== 'line' && tokens.takes('contains') ? parseTerm(parser) : undefined;
  const value = assignedValue(parser);
  // In v0, `p[x] { … }` adds to a set. With `if`, it is the object `p[x] := true`.
  const isOldSet = name.length === 2 && !parameters && !member && !value && !tokens.sees('if');
  const hasKey = !member && (isOldSet || stringIn(name.at(-1)) === undefined);
  const parts = (hasKey ? name.slice(0, -1) : name).map(stringIn);
  const isNested = parts.includes(undefined);
  const plainForm = parameters?.length ? 'function' : 'value';
  const form = member || isOldSet ? 'set' : hasKey ? 'object' : plainForm;
  const head = { parameters: parameters ?? [], key: member ?? (hasKey ? name.at(-1) : undefined) ?? scalar(null) };
  if (name.length === 1 && !parameters && !member && !value && !tokens.sees('if') && !tokens.sees('{'))
    tokens.expected('a value or a body');
  const rules: Rule[] = [];
  do {
    const clauses: [Clause, ...Clause[]] = [{ ...head, value: value ?? scalar(true), body: ruleBody(parser), place }];
    while (tokens.takes('else'))
      clauses.push({
        ...head,
        place: tokens.place,
        value: assignedValue(parser) ?? scalar(true),
        body: ruleBody(parser),
      });
    const path = parts.slice(0, isNested ? parts.indexOf(undefined) : undefined).map(String);
    rules.push({ path, form: isNested ? 'nested' : form, isDefault, clauses });
  } while (tokens.sees('{'));
  return rules;
}

function assignedValue(parser: Parser): Term | undefined {
  return parser.tokens.takes(':=') || parser.tokens.takes('=') ? parseTerm(parser) : undefined;
}

function ruleBody(parser: Parser): Body {
  const hasIf = parser.tokens.takes('if');
  if (parser.tokens.takes('{')) return parser.body('}');
  return hasIf ? [literal(parser)] : [];
}

function statements(parser: Parser, close: string): Body {
  const { tokens } = parser;
  const body: Literal[] = [];
  do {
    if (body.length === MAX_STATEMENTS) tokens.fail(`a body has more than ${MAX_STATEMENTS} statements; split it`);
    body.push(literal(parser));
    if (!tokens.takes(';') && !tokens.sees(close) && tokens.peek().gap !== 'line')
      tokens.expected(`\`;\`, \`${close}\` or a new line`);
  } while (!tokens.takes(close));
  return body;
}

function literal(parser: Parser): Literal {
  const { tokens } = parser;
  const { place } = tokens;
  let result = tokens.takes('not') ? ({ kind: 'not', statement: statement(parser) } as const) : statement(parser);
  while (tokens.takes('with')) {
    parseTerm(parser);
    tokens.expect('as');
    parseTerm(parser);
    result = { kind: 'with' };
  }
  return { ...result, place };
}

function statement(parser: Parser): Statement {
  const { tokens } = parser;
  if (tokens.takes('some')) {
    const variables = declared(parser);
    return tokens.sees('in') ? { kind: 'some', ...iteration(parser, variables) } : { kind: 'declare', variables };
  }
  if (tokens.sees('every') && tokens.peek(1).kind === 'name' && tokens.peek(1).gap === 'space') {
    tokens.next();
    const over = iteration(parser, declared(parser));
    tokens.expect('{');
    return { kind: 'every', ...over, body: parser.body('}') };
  }
  const left = parseMembership(parser);
  if (tokens.takes(':=')) return { kind: 'assign', left, right: parseMembership(parser) };
  return tokens.takes('=') ? { kind: 'unify', left, right: parseMembership(parser) } : { kind: 'term', term: left };
}

function declared(parser: Parser): readonly Term[] {
  const terms = [parseTerm(parser, 'in')];
  while (parser.tokens.takes(',')) terms.push(parseTerm(parser, 'in'));
  return terms;
}

function iteration(parser: Parser, terms: readonly Term[]): Iteration {
  if (terms.length > 2) parser.tokens.fail('only a key and a value can stand before `in`');
  parser.tokens.expect('in');
  return { key: terms.at(-2) ?? WILDCARD, value: terms.at(-1) ?? WILDCARD, domain: parseTerm(parser) };
}

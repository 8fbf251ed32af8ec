/**
 * Parses a module of Rego v0 or v1. The versions differ in what they refuse, not in what a text means, and Gatekeeper
 * has accepted the template. So `if`, `contains`, `in` and `every` are keywords wherever a name could not stand.
 */

import type { Input } from '../../input.ts';
import {
  type Literal,
  type Module,
  type RegoBody,
  type RegoClause,
  type RegoIteration,
  type RegoRule,
  type RegoTerm,
  type Statement,
  scalarTerm,
  stringInTerm,
  WILDCARD,
} from './ast.ts';
import { type Parser, parseArguments, parseMembership, parsePath, parseTerm } from './terms.ts';
import { RegoTokenReader } from './tokens.ts';

/** The most statements in one body. Each can nest the translation one level deeper, and so takes stack. */
export const MAX_STATEMENTS = 200;

/** Parses the module whose text is the value of `source`. Throws `Unsupported`, with the line. */
export function parseModule(source: Input): Module {
  const tokens = new RegoTokenReader(source);
  const parser: Parser = { tokens, body: (close) => tokens.nested(() => parseStatements(parser, close)) };
  tokens.expect('package');
  const packagePath = dottedName(parser);
  const imports = new Map<string, readonly string[]>();
  const rules: RegoRule[] = [];

  while (tokens.peek().kind !== 'end') {
    if (tokens.takes(';')) continue;
    if (!tokens.takes('import')) {
      rules.push(...parseRules(parser));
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
  return [
    first,
    ...parsePath(parser).map((part) => stringInTerm(part) ?? parser.tokens.fail('expected a constant path')),
  ];
}

/** Parses a rule's head and its bodies. Each body gives a rule, as in `p { a } { b }`, and has its `else` clauses. */
function parseRules(parser: Parser): readonly RegoRule[] {
  const { tokens } = parser;
  const { place } = tokens;
  const isDefault = tokens.takes('default');
  const name = [scalarTerm(tokens.name()), ...parsePath(parser)];
  const parameters = tokens.takesAttached('(') ? parseArguments(parser) : undefined;
  const member = tokens.peek().gap !== 'line' && tokens.takes('contains') ? parseTerm(parser) : undefined;
  const value = assignedValue(parser);
  // In v0, `p[x] { … }` adds to a set. With `if`, it is the object `p[x] := true`.
  const isOldSet = name.length === 2 && !parameters && !member && !value && !tokens.sees('if');
  const hasKey = !member && (isOldSet || stringInTerm(name.at(-1)) === undefined);

  // The parts of the name without the key. One that is not a constant string is `undefined`.
  const parts = (hasKey ? name.slice(0, -1) : name).map(stringInTerm);
  const isNested = parts.includes(undefined);

  let form: RegoRule['form'] = parameters?.length ? 'function' : 'value';
  if (member || isOldSet) form = 'set';
  else if (hasKey) form = 'object';

  const head = { parameters: parameters ?? [], key: member ?? (hasKey ? name.at(-1) : undefined) ?? scalarTerm(null) };
  if (name.length === 1 && !parameters && !member && !value && !tokens.sees('if') && !tokens.sees('{'))
    tokens.expected('a value or a body');

  const rules: RegoRule[] = [];
  do {
    const clauses: [RegoClause, ...RegoClause[]] = [
      { ...head, value: value ?? scalarTerm(true), body: parseRuleBody(parser), place },
    ];
    while (tokens.takes('else'))
      clauses.push({
        ...head,
        place: tokens.place,
        value: assignedValue(parser) ?? scalarTerm(true),
        body: parseRuleBody(parser),
      });

    const path = parts.slice(0, isNested ? parts.indexOf(undefined) : undefined).map(String);
    rules.push({ path, form: isNested ? 'nested' : form, isDefault, clauses });
  } while (tokens.sees('{'));
  return rules;
}

function assignedValue(parser: Parser): RegoTerm | undefined {
  return parser.tokens.takes(':=') || parser.tokens.takes('=') ? parseTerm(parser) : undefined;
}

/** Parses `{ … }`, `if { … }` or `if <statement>`. A rule without any of them has an empty body. */
function parseRuleBody(parser: Parser): RegoBody {
  const hasIf = parser.tokens.takes('if');
  if (parser.tokens.takes('{')) return parser.body('}');
  return hasIf ? [parseLiteral(parser)] : [];
}

/** Parses the statements of a body, and the symbol that closes it. */
function parseStatements(parser: Parser, close: string): RegoBody {
  const { tokens } = parser;
  const body: Literal[] = [];
  do {
    if (body.length === MAX_STATEMENTS) tokens.fail(`a body has more than ${MAX_STATEMENTS} statements; split it`);
    body.push(parseLiteral(parser));
    if (!tokens.takes(';') && !tokens.sees(close) && tokens.peek().gap !== 'line')
      tokens.expected(`\`;\`, \`${close}\` or a new line`);
  } while (!tokens.takes(close));

  return body;
}

/**
 * Parses a statement with its `not` and its `with` modifiers. One with `with` keeps nothing else: it is refused if it
 * is ever evaluated.
 */
function parseLiteral(parser: Parser): Literal {
  const { tokens } = parser;
  const { place } = tokens;
  let result = tokens.takes('not')
    ? ({ kind: 'not', statement: parseStatement(parser) } as const)
    : parseStatement(parser);

  while (tokens.takes('with')) {
    parseTerm(parser);
    tokens.expect('as');
    parseTerm(parser);
    result = { kind: 'with' };
  }

  return { ...result, place };
}

function parseStatement(parser: Parser): Statement {
  const { tokens } = parser;
  if (tokens.takes('some')) {
    const variables = parseDeclared(parser);
    return tokens.sees('in') ? { kind: 'some', ...parseIteration(parser, variables) } : { kind: 'declare', variables };
  }

  if (tokens.sees('every') && tokens.peek(1).kind === 'name' && tokens.peek(1).gap === 'space') {
    tokens.next();
    const over = parseIteration(parser, parseDeclared(parser));
    tokens.expect('{');
    return { kind: 'every', ...over, body: parser.body('}') };
  }

  const left = parseMembership(parser);
  if (tokens.takes(':=')) return { kind: 'assign', left, right: parseMembership(parser) };
  return tokens.takes('=') ? { kind: 'unify', left, right: parseMembership(parser) } : { kind: 'term', term: left };
}

/** Parses the terms after `some` or `every`, up to `in` if there is one. */
function parseDeclared(parser: Parser): readonly RegoTerm[] {
  const terms = [parseTerm(parser, 'in')];
  while (parser.tokens.takes(',')) terms.push(parseTerm(parser, 'in'));
  return terms;
}

/** Parses `in <domain>` after the terms that `parseDeclared` has read. */
function parseIteration(parser: Parser, terms: readonly RegoTerm[]): RegoIteration {
  if (terms.length > 2) parser.tokens.fail('only a key and a value can stand before `in`');
  parser.tokens.expect('in');
  return { key: terms.at(-2) ?? WILDCARD, value: terms.at(-1) ?? WILDCARD, domain: parseTerm(parser) };
}

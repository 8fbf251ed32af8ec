/**
 * Orders a body so that each variable is bound before it is read (OPA's `reorderBodyForSafety`): `x > 1; x = input.a`
 * becomes `x = input.a; x > 1`. The body's names must be resolved (resolve.ts).
 */

import { refuse } from '../../input.ts';
import { type Literal, type RegoBody, type RegoTerm, type Statement, subtermsOf, withRegoLine } from './ast.ts';
import { writtenName } from './resolve.ts';

/** Anything that says which variables are bound. */
export interface BoundVariables {
  has(name: string): boolean;
}

/** The number of parameters of a function, if it is known. A call with one more argument binds that to the result. */
export type Arity = (name: string) => number | undefined;

/** Lists the variables of a term. `isDeep` adds those inside of comprehensions. */
export function variablesOf(term: RegoTerm, isDeep: boolean): readonly string[] {
  if (term.kind === 'variable') return [term.name];
  if (term.kind !== 'comprehension') return subtermsOf(term).flatMap((part) => variablesOf(part, isDeep));
  return isDeep
    ? [term.key, term.value, ...term.body.flatMap(deepTerms)].flatMap((inner) => variablesOf(inner, true))
    : [];
}

/** Returns the outermost terms of a statement, without the body of an `every`. `deepTerms` has that too. */
function termsOf(statement: Statement): readonly RegoTerm[] {
  if (statement.kind === 'term') return [statement.term];
  if (statement.kind === 'not') return termsOf(statement.statement);
  if (statement.kind === 'unify') return [statement.left, statement.right];
  return statement.kind === 'every' ? [statement.domain] : [];
}

function deepTerms(statement: Statement): readonly RegoTerm[] {
  return statement.kind === 'every' ? [statement.domain, ...statement.body.flatMap(deepTerms)] : termsOf(statement);
}

/** Lists the variables of a statement. `isDeep` adds those inside of comprehensions and of the body of an `every`. */
export function variablesIn(statement: Statement, isDeep: boolean): readonly string[] {
  return (isDeep ? deepTerms(statement) : termsOf(statement)).flatMap((term) => variablesOf(term, isDeep));
}

/** Whether unifying the term with a value binds a variable of its own: `x`, `[x, 1]` or `{"a": x}`. */
export function bindsVariable(term: RegoTerm, bound: BoundVariables): boolean {
  if (term.kind === 'variable') return !bound.has(term.name);
  if (term.kind === 'array') return term.items.some((item) => bindsVariable(item, bound));
  return term.kind === 'object' && term.entries.some(([, value]) => bindsVariable(value, bound));
}

/**
 * Orders a body, where the variables in `given` are bound already. It goes through the waiting statements again and
 * again, and takes each that can run. Throws `Unsupported` if no order binds a variable.
 */
export function ordered(body: RegoBody, given: Iterable<string>, arity: Arity): RegoBody {
  const waiting = body.flatMap((literal) => simplified(literal, arity));
  const shared = new Set(waiting.flatMap((literal) => variablesIn(literal, false)));
  const bound = new Set(given);
  const result: Literal[] = [];

  while (waiting.length > 0) {
    const count = waiting.length;
    for (const literal of [...waiting]) {
      if (!canRun(literal, bound, shared)) continue;
      result.push(...waiting.splice(waiting.indexOf(literal), 1));
      for (const name of variablesIn(literal, false)) bound.add(name);
    }

    const [stuck] = waiting;
    if (stuck && waiting.length === count) {
      const name = variablesIn(stuck, true).find((variable) => !bound.has(variable)) ?? '';
      withRegoLine(stuck.place, () => refuse(`nothing binds the variable \`${writtenName(name)}\``));
    }
  }

  return result;
}

/**
 * Rewrites a statement into plain unifications: `f(x, y)` for a function of one parameter is `y = f(x)`, and
 * `[a, 1] = [2, b]` is `a = 2; 1 = b`.
 */
function simplified(literal: Literal, arity: Arity): readonly Literal[] {
  const { place } = literal;
  if (literal.kind === 'not' && literal.statement.kind === 'term')
    return simplified({ ...literal.statement, place }, arity).map((statement) => ({ ...literal, statement }));

  if (literal.kind === 'term' && literal.term.kind === 'call') {
    const { name, args } = literal.term;
    const output = args.at(-1);
    if (output && arity(name) === args.length - 1)
      return [{ kind: 'unify', left: output, right: { ...literal.term, args: args.slice(0, -1) }, place }];
  }

  if (literal.kind !== 'unify' || literal.left.kind !== 'array' || literal.right.kind !== 'array') return [literal];

  const rightItems = literal.right.items;
  if (rightItems.length !== literal.left.items.length) return [literal];

  return literal.left.items.flatMap((left, index) =>
    simplified({ kind: 'unify', left, right: rightItems[index] ?? left, place }, arity),
  );
}

/**
 * Whether all variables that a statement reads are bound. `shared` has the variables of the enclosing body: a
 * comprehension or an `every` that names one of them reads it, and does not bind its own.
 */
function canRun(statement: Statement, bound: ReadonlySet<string>, shared: ReadonlySet<string>): boolean {
  const ownVariables = variablesIn(statement, false);
  const captured = [
    ...termsOf(statement).flatMap(comprehensionsIn),
    ...(statement.kind === 'every' ? statement.body.flatMap(deepTerms) : []),
  ].flatMap((term) => variablesOf(term, true));
  if (captured.some((name) => shared.has(name) && !bound.has(name))) return false;
  if (statement.kind === 'not') return ownVariables.every((name) => bound.has(name));

  const known = new Set(bound);
  if (statement.kind !== 'unify') return termsOf(statement).every((term) => reads(term, known));

  const { left, right } = statement;
  const [first, second] = bindsVariable(left, bound) ? [right, left] : [left, right];
  return reads(first, known) && binds(second, known);
}

function comprehensionsIn(term: RegoTerm): readonly RegoTerm[] {
  return term.kind === 'comprehension' ? [term] : subtermsOf(term).flatMap(comprehensionsIn);
}

/** Whether the term can be evaluated from left to right. Adds the variables that its references bind. */
function reads(term: RegoTerm, known: Set<string>): boolean {
  if (term.kind === 'variable') return known.has(term.name);
  if (term.kind === 'reference') return reads(term.head, known) && term.path.every((step) => binds(step, known));
  return subtermsOf(term).every((part) => reads(part, known));
}

/** Whether the term can be unified with a value. Adds the variables that this binds. */
function binds(term: RegoTerm, known: Set<string>): boolean {
  if (term.kind === 'variable') return Boolean(known.add(term.name));
  if (term.kind === 'array') return term.items.every((item) => binds(item, known));
  if (term.kind === 'object') return term.entries.every(([key, value]) => reads(key, known) && binds(value, known));
  return reads(term, known);
}

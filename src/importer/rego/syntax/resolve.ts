/**
 * Gives each name its meaning, as OPA's compiler does (ast/compile.go). Afterwards a rule or import is a reference from
 * `data` or `input`, each declared variable and each `_` has a name of its own such as `c#3`, and `:=` and `some` have
 * become unifications.
 */

import { refuse } from '../../input.ts';
import {
  type Literal,
  type Module,
  mapParts,
  type RegoBody,
  type RegoClause,
  type RegoLine,
  type RegoTerm,
  type Statement,
  scalarTerm,
  withRegoLine,
} from './ast.ts';

/** The name of the variable that holds the result of a call on one side of a negated `==` or `=`. */
export const COMPARED = 'compared_operand';

/** Returns the name of a variable as its author wrote it: `c` for `c#3`. */
export function writtenName(name: string): string {
  return name.replace(/#\d+$/, '');
}

export function isWildcard(term: RegoTerm): boolean {
  return term.kind === 'variable' && writtenName(term.name) === '_';
}

/** The names that the rest of a module gives a meaning. */
export interface Globals {
  readonly module: Module;
  /** Whether a rule's whole name begins with this path, such as `['data', 'lib', 'images', 'trusted']`. */
  readonly hasRules: (path: readonly string[]) => boolean;
  /** Whether a rule has exactly this whole name. */
  readonly isRule: (path: readonly string[]) => boolean;
}

interface Scope extends Globals {
  /** For each declared variable, its unique name by its written one. */
  readonly declared: Map<string, string>;
  readonly fresh: (name: string) => string;
}

/**
 * Resolves the names in a clause. The body comes before the key and the value, which read its variables. Throws
 * `Unsupported`.
 */
export function resolveClause(clause: RegoClause, globals: Globals): RegoClause {
  let count = 0;
  const scope: Scope = { ...globals, declared: new Map(), fresh: (name) => `${name}#${++count}` };
  for (const parameter of clause.parameters) declare(parameter, scope);
  const parameters = clause.parameters.map((term) => resolveTerm(term, scope));
  const body = resolveBody(clause.body, scope);
  return { ...clause, parameters, body, key: resolveTerm(clause.key, scope), value: resolveTerm(clause.value, scope) };
}

/** Gives each variable of a pattern a new unique name in this scope. */
function declare(pattern: RegoTerm, scope: Scope): void {
  if (pattern.kind === 'variable') scope.declared.set(pattern.name, scope.fresh(pattern.name));
  if (pattern.kind === 'array') for (const item of pattern.items) declare(item, scope);
  if (pattern.kind === 'object') for (const [, value] of pattern.entries) declare(value, scope);
}

/** Opens a nested scope, whose declarations are not seen outside. */
function nestedScope(scope: Scope): Scope {
  return { ...scope, declared: new Map(scope.declared) };
}

/** Returns the whole path for which a name stands, if it is a root, an import, or a rule of this package. */
function globalPath(name: string, { module, hasRules }: Scope): readonly string[] | undefined {
  const inPackage = ['data', ...module.packagePath, name];
  if (name === 'input' || name === 'data') return [name];
  return module.imports.get(name) ?? (hasRules(inPackage) ? inPackage : undefined);
}

function resolveTerm(term: RegoTerm, scope: Scope): RegoTerm {
  if (term.kind === 'variable') return resolveName(term.name, scope);
  if (term.kind === 'comprehension') {
    const innerScope = nestedScope(scope);
    const body = resolveBody(term.body, innerScope);
    return { ...term, body, key: resolveTerm(term.key, innerScope), value: resolveTerm(term.value, innerScope) };
  }

  const resolved = mapParts(term, (part) => resolveTerm(part, scope));
  if (resolved.kind === 'reference') return referenceTo(resolved.head, resolved.path);
  if (resolved.kind !== 'call') return resolved;

  const [first = '', ...laterParts] = resolved.name.split('.');
  const path = [...(globalPath(first, scope) ?? []), ...laterParts];
  return scope.isRule(path) ? { ...resolved, name: path.join('.') } : resolved;
}

function resolveName(name: string, scope: Scope): RegoTerm {
  const local = name === '_' ? scope.fresh(name) : scope.declared.get(name);
  const [root, ...path] = (local === undefined && globalPath(name, scope)) || [];
  if (root !== 'input' && root !== 'data') return { kind: 'variable', name: local ?? name };
  return { kind: 'reference', head: { kind: 'root', name: root }, path: path.map(scalarTerm) };
}

function referenceTo(head: RegoTerm, path: readonly RegoTerm[]): RegoTerm {
  return head.kind === 'reference' ? { ...head, path: [...head.path, ...path] } : { kind: 'reference', head, path };
}

function resolveBody(body: RegoBody, scope: Scope): RegoBody {
  return body.flatMap((literal) =>
    withRegoLine(literal.place, () => resolveStatement(literal, scope, literal.place)).map(
      (statement): Literal => ({ ...statement, place: literal.place }),
    ),
  );
}

/**
 * Resolves a statement into any number of them. `some k, v in xs` becomes `v = xs[k]`, and `print` and `some x` become
 * none.
 */
function resolveStatement(statement: Statement, scope: Scope, place: RegoLine): readonly Statement[] {
  const resolve = (term: RegoTerm): RegoTerm => resolveTerm(term, scope);
  switch (statement.kind) {
    case 'term': {
      const term = resolve(statement.term);
      return term.kind === 'call' && term.name === 'print' ? [] : [{ kind: 'term', term }];
    }
    case 'unify':
    case 'assign': {
      const right = resolve(statement.right);
      if (statement.kind === 'assign') declare(statement.left, scope);
      return [{ kind: 'unify', left: resolve(statement.left), right }];
    }
    case 'declare':
      for (const variable of statement.variables) declare(variable, scope);
      return [];
    case 'some': {
      const domain = resolve(statement.domain);
      declare({ kind: 'array', items: [statement.key, statement.value] }, scope);
      return [{ kind: 'unify', left: resolve(statement.value), right: referenceTo(domain, [resolve(statement.key)]) }];
    }
    case 'every': {
      const innerScope = nestedScope(scope);
      declare({ kind: 'array', items: [statement.key, statement.value] }, innerScope);
      const [key, value] = [resolveTerm(statement.key, innerScope), resolveTerm(statement.value, innerScope)];
      return [
        { kind: 'every', key, value, domain: resolve(statement.domain), body: resolveBody(statement.body, innerScope) },
      ];
    }
    case 'not':
      return resolveStatement(statement.statement, scope, place).flatMap((resolved) => negation(resolved, scope));
    case 'with':
      return [statement];
  }
}

/**
 * Negates a statement. OPA evaluates the operands of a negated statement before the negation, so an undefined one fails
 * the body: `not f(input.x)` is `t = input.x; not f(t)`. Only a reference that stands alone, or on one side of `=` or
 * `==`, stays inside.
 */
function negation(statement: Statement, scope: Scope): readonly Statement[] {
  const before: Statement[] = [];
  const movedTo = (name: string, term: RegoTerm): RegoTerm => {
    if (term.kind === 'scalar' || term.kind === 'variable' || term.kind === 'root') return term;
    const left: RegoTerm = { kind: 'variable', name: scope.fresh(name) };
    before.push({ kind: 'unify', left, right: term });
    return left;
  };

  const moved = (term: RegoTerm): RegoTerm => movedTo('operand', term);
  const side = (term: RegoTerm): RegoTerm => (term.kind === 'call' ? movedTo(COMPARED, term) : mapParts(term, moved));
  const negated = (): Statement => {
    if (statement.kind === 'unify') return { ...statement, left: side(statement.left), right: side(statement.right) };
    if (statement.kind !== 'term') return refuse('this statement cannot follow `not`');
    const { term } = statement;
    return { kind: 'term', term: mapParts(term, term.kind === 'call' && term.name === 'equal' ? side : moved) };
  };

  const result: Statement = { kind: 'not', statement: negated() };
  return [...before, result];
}

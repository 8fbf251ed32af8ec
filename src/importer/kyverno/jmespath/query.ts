/**
 * Translates JMESPath to the IR, by the rules of kyverno/go-jmespath interpreter.go. `containers[?tty].name` becomes a
 * `filter` and a `map` over `containers`.
 *
 * Each step gives a `QueryResult` (result.ts), which also tracks where the value is null, where a key was missing, and where
 * a function has failed.
 */

import { compile } from '@jmespath-community/jmespath';
import { refuse } from '../../input.ts';
import { arg, EMPTY_LIST, FALSE, listOf, literal, mapOf, named, stringLiteralOf, TRUE, typed } from '../../ir/expr.ts';
import { and, buildComparison, choose, concat, implies, not, or } from '../../ir/logic.ts';
import { every, filtered, flattenLists, mapped, valuesOfMap } from '../../ir/loops.ts';
import { assuming } from '../../ir/simplify.ts';
import { DYN, type IrExpr } from '../../ir/types.ts';
import {
  ABSENT,
  alwaysPresent,
  asList,
  hasType,
  itemAt,
  optionalFieldOf,
  perBranch,
  valueOrElse,
} from '../../ir/value.ts';
import { callFunction } from './functions.ts';
import { mapItems, slice } from './lists.ts';
import { refuseParsedList } from './parsed-list.ts';
import { chooseResult, deepEqual, type QueryResult, resultOf, truthy } from './result.ts';

type Ast = ReturnType<typeof compile>;

/**
 * Makes the expression for a string or a field name, in which nested variables have left placeholders. A backtick
 * before one asks for its JSON value.
 */
type Fill = (text: string) => IrExpr;

/** Translates an expression that is applied to `current`. Throws `Unsupported`. */
export function query(text: string, current: QueryResult, fill: Fill = literal): QueryResult {
  return evaluate(parseQuery(text), current, fill);
}

function parseQuery(text: string): Ast {
  // Kyverno keeps both backslashes of `\\` in a raw string, the library only one.
  const escaped = text.replace(/`[^`]*`|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'/g, (token) =>
    token.startsWith("'") ? token.replace(/\\(?!')/g, '\\\\') : token,
  );
  try {
    return compile(escaped.replace(/`\s*(__variable\d+__)\s*`/g, "'`$1'").trim());
  } catch (error) {
    return refuse(`cannot parse the JMESPath \`${text.trim()}\`: ${(error as Error).message}`);
  }
}

const COMPARATORS = { GT: '>', GTE: '>=', LT: '<', LTE: '<=' };

/** Translates one node of the syntax tree, applied to `current`. */
function evaluate(ast: Ast, current: QueryResult, fill: Fill): QueryResult {
  const run = (inner: Ast, on: QueryResult = current): QueryResult => evaluate(inner, on, fill);
  const on =
    (inner: Ast) =>
    (item: IrExpr): QueryResult =>
      run(inner, resultOf(alwaysPresent(item)));
  switch (ast.type) {
    case 'Identity':
    case 'Current':
      return current;
    case 'Literal':
      return resultOf(alwaysPresent(typeof ast.value === 'string' ? fill(ast.value) : literal(ast.value)));
    case 'Field':
      return field(current, fill(ast.name));
    case 'Index':
      return resultOf(itemAt(current, literal(ast.value)));
    case 'Slice':
      return slice(current, ast);
    case 'Subexpression':
    case 'IndexExpression':
    case 'Pipe':
      return chain(run(ast.left), (left) => run(ast.right, left), ast.type === 'Pipe');
    case 'Flatten':
      return flatten(ignoringErrors(run(ast.child)));
    case 'Projection':
      return project(run(ast.left), on(ast.right));
    case 'FilterProjection':
      return project(ignoringErrors(run(ast.left)), on(ast.right), on(ast.condition));
    case 'ValueProjection': {
      const left = ignoringErrors(run(ast.left));
      refuseParsedList(left.expr);
      return project({ ...left, expr: valuesOfMap(left.expr) }, on(ast.right));
    }
    case 'MultiSelectList': {
      const members = ast.children.map((child) => run(child));
      return {
        ...resultOf(
          { expr: listOf(members.map((member) => valueOrElse(member, null))), present: current.present },
          ...members,
        ),
        members,
      };
    }
    case 'MultiSelectHash': {
      const entries = ast.children.map(({ name, value }) => [fill(name), run(value)] as const);
      const expr = typed(mapOf(entries.map(([key, member]) => [key, valueOrElse(member, null)])), {
        kind: 'map',
        item: { ...DYN, isNullable: true },
      });
      return resultOf({ expr, present: current.present }, ...entries.map(([, member]) => member));
    }
    case 'OrExpression':
    case 'AndExpression':
      return logical(run(ast.left), run(ast.right), ast.type === 'OrExpression');
    case 'NotExpression': {
      const child = run(ast.child);
      return resultOf(alwaysPresent(not(truthy(child))), child);
    }
    case 'Comparator':
      return comparison(run(ast.left), ast.name, run(ast.right));
    case 'Function': {
      const [first, list] = ast.children;
      if (ast.name === 'map' && first?.type === 'ExpressionReference' && list && ast.children.length === 2)
        return mapItems(run(list), on(first.child));
      return callFunction(ast.name, () => ast.children.map((child) => run(child)));
    }
    default:
      return refuse(`JMESPath's ${ast.type} has no translation`);
  }
}

/**
 * Reads a field. A key that is there with a null counts as found, and so does a read of a null or of anything but a
 * map.
 */
function field(current: QueryResult, key: IrExpr): QueryResult {
  const value = optionalFieldOf(current, key);
  const hasKey = value.expr.type.isNullable && value.expr.kind !== 'literal' ? TRUE : value.present;
  const isMap = ['map', 'dyn', 'virtual'].includes(current.expr.type.kind);
  return { ...resultOf(value), found: isMap ? assuming(TRUE, implies(current.present, hasKey)) : TRUE };
}

/**
 * Applies the right side of `a.b` or `a | b` to the result of the left. After a missing key, a pipe goes on with null;
 * a path ends.
 */
function chain(left: QueryResult, next: (left: QueryResult) => QueryResult, isPipe: boolean): QueryResult {
  const right = next({ ...left, found: TRUE, valid: TRUE });
  const reached = isPipe ? TRUE : left.found;
  return {
    expr: right.expr,
    ...(right.members && { members: right.members }),
    present: assuming(TRUE, and(right.present, assuming(right.present, reached))),
    found: assuming(TRUE, and(reached, right.found)),
    valid: assuming(TRUE, and(left.valid, implies(reached, right.valid))),
  };
}

/** Turns a failure into null, as the interpreter does for the left side of a flatten, a filter or `*`. */
function ignoringErrors({ truth: _, ...result }: QueryResult): QueryResult {
  return { ...result, present: and(result.valid, result.present), found: TRUE, valid: TRUE };
}

/** Translates `[]`. A multi-select list such as `[containers, initContainers][]` becomes a concatenation. */
function flatten(list: QueryResult): QueryResult {
  const { expr, members } = list;
  if (members) {
    const joined = concat(
      ...members.map((member) => valueOrElse({ ...member, expr: asList(member.expr) }, EMPTY_LIST)),
    );
    const isContainers = members.every((member) => /containers$/i.test(stringLiteralOf(arg(member.expr, 1)) ?? ''));
    return resultOf({ ...list, expr: named(isContainers ? 'containers' : 'items', joined) });
  }

  const kind = expr.type.item?.kind;
  return kind === 'list' || (kind === 'dyn' && expr.kind === 'loop')
    ? { ...list, expr: flattenLists(mapped(expr, asList)) }
    : list;
}

/**
 * Translates a projection: it applies `body` to each item that passes `condition`, and drops the nulls. It is null for
 * anything but a list.
 */
function project(
  list: QueryResult,
  body: (item: IrExpr) => QueryResult,
  condition?: (item: IrExpr) => QueryResult,
): QueryResult {
  if (!['list', 'dyn'].includes(list.expr.type.kind)) return resultOf(ABSENT, list);

  const items = perBranch(list.expr, (branch) => (['list', 'dyn'].includes(branch.type.kind) ? branch : EMPTY_LIST));
  const present = and(
    list.present,
    perBranch(list.expr, (branch) => literal(['list', 'dyn'].includes(branch.type.kind))),
  );

  const passes = (item: IrExpr): IrExpr => (condition ? truthy(condition(item)) : TRUE);
  const kept = filtered(items, (item) => and(passes(item), body(item).present));
  const valid = every(items, (item) => and(condition?.(item).valid ?? TRUE, implies(passes(item), body(item).valid)));

  const expr = mapped(kept, (item) => {
    const made = body(item).expr;
    return typed(made, { ...made.type, isNullable: false });
  });

  return { expr, present, found: TRUE, valid: and(list.valid, implies(present, valid)) };
}

/**
 * Translates `||` or `&&`, whose result is one of the operands. A failure on the right counts only where that side is
 * evaluated.
 */
function logical(left: QueryResult, right: QueryResult, isOr: boolean): QueryResult {
  const test = truthy(left);
  const value = isOr
    ? chooseResult(test, left, right)
    : {
        expr: choose(test, right.expr, left.expr.type.kind === 'bool' ? FALSE : left.expr),
        present: choose(test, right.present, left.present),
      };
  return {
    ...value,
    truth: (isOr ? or : and)(test, truthy(right)),
    found: isOr ? TRUE : implies(test, right.found),
    valid: and(left.valid, implies(isOr ? not(test) : test, right.valid)),
  };
}

/** Translates a comparison. Two nulls are equal. An ordering is null if a side is null or a string. */
function comparison(left: QueryResult, name: 'EQ' | 'NE' | keyof typeof COMPARATORS, right: QueryResult): QueryResult {
  const both = and(left.present, right.present);
  if (name === 'EQ' || name === 'NE') {
    const equal = or(and(both, deepEqual(left.expr, right.expr)), and(not(left.present), not(right.present)));
    return resultOf(alwaysPresent(name === 'EQ' ? equal : not(equal)), left, right);
  }
  const present = and(both, not(hasType(left.expr, 'string')), not(hasType(right.expr, 'string')));
  return resultOf({ expr: buildComparison(left.expr, COMPARATORS[name], right.expr), present }, left, right);
}

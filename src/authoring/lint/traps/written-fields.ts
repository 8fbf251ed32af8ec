/** The fields that the mutations of a policy write, from the literals in their expressions. */
import { children, type Expr } from '#engine/cel';
import { unescapeToken } from '#engine/jsonpatch';
import type { ParsedExpression } from './readings.ts';

export interface WrittenField {
  readonly expression: ParsedExpression;
  /** The node that names the field, or its value. */
  readonly node: Expr;
  /** Names, with `[]` after the name of a list for its items. */
  readonly steps: readonly string[];
  readonly value: Expr | undefined;
  /** For a JSON Patch: its operation, and whether it appends to a list. */
  readonly patch?: { readonly op: string; readonly appends: boolean };
}

export function writtenFields(expressions: readonly ParsedExpression[]): readonly WrittenField[] {
  return expressions.flatMap((expression) => {
    if (expression.use === 'applyConfiguration') return configured(expression, expression.expr, []);
    return expression.use === 'jsonPatch' ? patched(expression, expression.expr) : [];
  });
}

/** The leaves of `Object{…}` literals. */
function configured(expression: ParsedExpression, expr: Expr, steps: readonly string[]): readonly WrittenField[] {
  if (expr.kind === 'struct' && expr.type.startsWith('Object')) {
    return expr.fields.flatMap(({ name, value }) => configured(expression, value, [...steps, name]));
  }
  if (steps.length > 0 && expr.kind === 'map') {
    return expr.entries.flatMap(({ key, value }) =>
      key.kind === 'const' ? configured(expression, value, [...steps, String(key.value)]) : [],
    );
  }
  const inner = children(expr).flatMap((child) => configured(expression, child, itemsOf(steps, expr)));
  const isLeaf = steps.length > 0 && !hasLiteral(expr);
  return isLeaf ? [{ expression, node: expr, steps, value: expr }] : inner;
}

/** In a list or a loop the literals are items. */
function itemsOf(steps: readonly string[], { kind }: Expr): readonly string[] {
  const last = steps.at(-1);
  const isItem = last !== undefined && !last.endsWith('[]') && (kind === 'list' || kind === 'comprehension');
  return isItem ? [...steps.slice(0, -1), `${last}[]`] : steps;
}

function hasLiteral(expr: Expr): boolean {
  return (expr.kind === 'struct' && expr.type.startsWith('Object')) || children(expr).some(hasLiteral);
}

/** The paths of `JSONPatch{…}` literals. */
function patched(expression: ParsedExpression, expr: Expr): readonly WrittenField[] {
  const inner = children(expr).flatMap((child) => patched(expression, child));
  if (expr.kind !== 'struct' || expr.type !== 'JSONPatch') return inner;
  const field = (name: string): Expr | undefined => expr.fields.find((one) => one.name === name)?.value;
  const path = field('path');
  const op = field('op');
  const pointer = path && textOf(path);
  if (!path || pointer === undefined || op?.kind !== 'const') return inner;
  const [, ...parts] = pointer.split('/');
  const patch = { op: String(op.value), appends: parts.at(-1) === '-' };
  return [{ expression, node: path, steps: stepsOf(parts), value: field('value'), patch }, ...inner];
}

/** The names of a JSON Pointer; an index makes the name before it a list. */
function stepsOf(parts: readonly string[]): readonly string[] {
  const steps: string[] = [];
  for (const part of parts) {
    if (/^(\d+|-)$/.test(part) && steps.length > 0) steps.push(`${steps.pop()}[]`);
    else steps.push(unescapeToken(part));
  }
  return steps;
}

/** A text with `*` for each part that is not a constant, which is one name: `jsonpatch.escapeKey(…)`. */
function textOf(expr: Expr): string | undefined {
  if (expr.kind === 'const') return typeof expr.value === 'string' ? expr.value : undefined;
  if (expr.kind !== 'call' || expr.name !== '_+_') return '*';
  const [left, right] = expr.args.map(textOf);
  return left === undefined || right === undefined ? undefined : left + right;
}

/**
 * The tree of an expression. The `id` of a node is its key in other tables: offsets, types, overloads. Operators are
 * calls with cel-go's names: `_+_`, `_&&_`, `_?_:_`, `_[_]`, `@in`, `_?._`, `_[?_]`, `!_`, `-_`.
 */
import type { Value } from '../values/values.ts';

export type Expr = Const | Ident | Select | Call | List | MapExpr | Struct | Comprehension;

export interface Const {
  readonly kind: 'const';
  readonly id: number;
  /** null, bool, int, uint, double, string or bytes. */
  readonly value: Value;
}

export interface Ident {
  readonly kind: 'ident';
  readonly id: number;
  readonly name: string;
}

export interface Select {
  readonly kind: 'select';
  readonly id: number;
  readonly operand: Expr;
  readonly field: string;
  /** Whether this is `has(operand.field)`. */
  readonly test: boolean;
}

export interface Call {
  readonly kind: 'call';
  readonly id: number;
  readonly name: string;
  readonly target: Expr | undefined;
  readonly args: readonly Expr[];
}

export interface List {
  readonly kind: 'list';
  readonly id: number;
  readonly elements: readonly Expr[];
  /** The indexes of optional elements: `[?e]`. */
  readonly optional: readonly number[];
}

export interface MapEntry {
  readonly id: number;
  readonly key: Expr;
  readonly value: Expr;
  readonly optional: boolean;
}

export interface MapExpr {
  readonly kind: 'map';
  readonly id: number;
  readonly entries: readonly MapEntry[];
}

export interface StructField {
  readonly id: number;
  readonly name: string;
  readonly value: Expr;
  readonly optional: boolean;
}

export interface Struct {
  readonly kind: 'struct';
  readonly id: number;
  readonly type: string;
  readonly fields: readonly StructField[];
}

/** A loop over a list or a map. Only macros create it. */
export interface Comprehension {
  readonly kind: 'comprehension';
  readonly id: number;
  readonly range: Expr;
  readonly variable: string;
  /** The second variable of the two-variable macros. */
  readonly variable2: string | undefined;
  readonly accumulator: string;
  readonly init: Expr;
  readonly condition: Expr;
  readonly step: Expr;
  readonly result: Expr;
}

/** The name of the accumulator in macros. An expression cannot contain this name. */
export const ACCUMULATOR = '@result';

/** The variable of a comprehension that has no turns: it only gives a value a name. */
export const UNUSED_VARIABLE = '#unused';

export interface ParsedExpr {
  readonly source: string;
  readonly expr: Expr;
  /** The UTF-16 offset of each node. */
  readonly offsets: ReadonlyMap<number, number>;
  /** The call of the macro, for each node that a macro created. */
  readonly macros: ReadonlyMap<number, Expr>;
}

/** The direct children of a node. */
export function children(expr: Expr): readonly Expr[] {
  switch (expr.kind) {
    case 'const':
    case 'ident':
      return [];
    case 'select':
      return [expr.operand];
    case 'call':
      return expr.target ? [expr.target, ...expr.args] : expr.args;
    case 'list':
      return expr.elements;
    case 'map':
      return expr.entries.flatMap((entry) => [entry.key, entry.value]);
    case 'struct':
      return expr.fields.map((field) => field.value);
    case 'comprehension':
      return [expr.range, expr.init, expr.condition, expr.step, expr.result];
  }
}

/** A node and everything in it. */
export function partsOf(expr: Expr): readonly Expr[] {
  const parts: Expr[] = [];
  const collect = (part: Expr): void => {
    parts.push(part);
    children(part).forEach(collect);
  };

  collect(expr);
  return parts;
}

/** The value of a string literal; `undefined` for any other node. */
export function constantString(expr: Expr | undefined): string | undefined {
  return expr?.kind === 'const' && typeof expr.value === 'string' ? expr.value : undefined;
}

/** Whether a call of this name is `a.?b`, `a[b]` or `a[?b]`. */
export function isSelecting(name: string): boolean {
  return name === '_?._' || name === '_[_]' || name === '_[?_]';
}

/** The two sides of `a.b`, `has(a.b)`, `a.?b`, `a['b']` and `a[?'b']`. */
export function selectionOf(expr: Expr): Pick<Select, 'operand' | 'field'> | undefined {
  if (expr.kind === 'select') return expr;
  if (expr.kind !== 'call' || !isSelecting(expr.name)) return undefined;

  const [operand, key] = expr.args;
  const field = constantString(key);
  return operand && field !== undefined ? { operand, field } : undefined;
}

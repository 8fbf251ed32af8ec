/**
 * Finds the keys that a policy can compute from literals and from the params of its bundle. For example, in
 * `params.data.keys.split(',').all(key, annotations[key] != '')`, they are the parts of that param's text.
 */
import { children, constantString, dottedNameOf, type Expr, isSelecting } from '#engine/cel';
import { isList, isObject, type Json, own } from '#engine/values';
import type { Call } from './fields-read.ts';

/**
 * The values that an expression can have, and maybe more. A list counts as its items, and an optional as its value.
 * `undefined` stands for any value.
 */
type Values = readonly Json[] | undefined;
type Locals = ReadonlyMap<string, Values>;

/** Their result is one of their operands. */
const PASSING: ReadonlySet<string> = new Set(['dyn', 'or', 'orValue', 'value']);
/** Bounds the work, and the size of a cluster's document. */
const MAX_VALUES = 256;

export class PossibleKeys {
  readonly #params: Values;
  readonly #variables = new Map<string, Values>();
  readonly #found = new Map<Expr, Values>();

  /** `params` is `undefined` if some come from the cluster. */
  constructor(params: Values) {
    this.#params = params;
  }

  /** Takes the expressions of one policy, its variables first and with their names. */
  add(expr: Expr, variable?: string): void {
    const values = this.#follow(expr, new Map([['params', this.#params]]));
    if (variable !== undefined) this.#variables.set(variable, this.#variables.has(variable) ? undefined : values);
  }

  /** Lists the keys that a part of an added expression can be. `undefined` for any key, or the index of a list. */
  of(expr: Expr): readonly string[] | undefined {
    const values = this.#found.get(expr);
    return values?.every((value) => typeof value === 'string') ? values : undefined;
  }

  #follow(expr: Expr, locals: Locals): Values {
    const values = this.#valuesOf(expr, locals);
    const distinct = values && [...new Set(values.flatMap(itemsOf))];
    const bounded = distinct && distinct.length <= MAX_VALUES ? distinct : undefined;
    this.#found.set(expr, bounded);
    return bounded;
  }

  #valuesOf(expr: Expr, locals: Locals): Values {
    if (expr.kind === 'comprehension') return this.#comprehension(expr, locals);

    const operands = children(expr).map((child) => this.#follow(child, locals));
    switch (expr.kind) {
      case 'const':
        return typeof expr.value === 'string' ? [expr.value] : undefined;
      case 'ident':
        return locals.get(expr.name);
      case 'select': {
        if (expr.test) return undefined;
        const isVariable = dottedNameOf(expr.operand) === 'variables' && !locals.has('variables');
        return isVariable ? this.#variables.get(expr.field) : fieldOf(operands[0], expr.field);
      }
      case 'list':
        return union(operands);
      case 'call':
        return resultOf(expr, operands);
      default:
        return undefined;
    }
  }

  #comprehension(expr: Extract<Expr, { readonly kind: 'comprehension' }>, locals: Locals): Values {
    const first = this.#follow(expr.init, locals);
    const range = this.#follow(expr.range, locals);

    // An object can be a map whose keys are iterated, or an item of a list.
    const items = range?.some(isObject) ? undefined : range;
    const turn = new Map(locals)
      .set(expr.accumulator, first)
      .set(expr.variable, undefined)
      .set(expr.variable2 ?? expr.variable, items);

    // INVARIANT: macros only append to their accumulator, so one turn stands for all.
    const last = union([first, this.#follow(expr.step, turn)]);
    return this.#follow(expr.result, new Map(locals).set(expr.accumulator, last));
  }
}

function resultOf({ name, args }: Call, operands: readonly Values[]): Values {
  const [subject] = operands;
  const last = args.at(-1);
  const literal = constantString(last);
  const texts = subject?.filter((value) => typeof value === 'string');

  if (PASSING.has(name)) return union(operands);
  if (name === '_?_:_') return union(operands.slice(1));
  // Only of lists, as in `filter` and `map`. Two strings would give a new one.
  if (name === '_+_' && last?.kind === 'list') return union(operands);
  if (isSelecting(name) && literal !== undefined) return fieldOf(subject, literal);
  if (name === 'split' && literal) return texts?.flatMap((text) => text.split(literal));
  // The white space of Go, which is not that of JavaScript's `trim`.
  if (name === 'trim') return texts?.map((text) => text.replace(/^\p{White_Space}+|\p{White_Space}+$/gu, ''));
  return undefined;
}

function fieldOf(objects: Values, field: string): Values {
  return objects?.filter(isObject).map((object) => own(object, field) ?? []);
}

function union(operands: readonly Values[]): Values {
  return operands.every((values) => values !== undefined) ? operands.flat() : undefined;
}

function itemsOf(value: Json): readonly Json[] {
  return isList(value) ? value.flatMap(itemsOf) : [value];
}

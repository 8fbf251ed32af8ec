/**
 * Which fields of objects the expressions of a policy read, and which ones they test first. A field has the path
 * `object.spec.containers[].image`, whatever names it has on the way: variables, the variables of macros, added lists.
 */

import type { WrittenExpression } from '#compiler/compile';
import { parseExpression } from '#compiler/compile/expressions/parse-expression.ts';
import { constantString, type Expr } from '#engine/cel';

export interface ParsedExpression extends WrittenExpression {
  readonly expr: Expr;
  /** The UTF-16 offset of each node. */
  readonly offsets: ReadonlyMap<number, number>;
}

export interface FieldReading {
  readonly expression: ParsedExpression;
  /** The node that reads. */
  readonly node: Expr;
  readonly path: string;
  /** The names in the path, which can have dots themselves. */
  readonly steps: readonly string[];
}

export interface Readings {
  readonly expressions: readonly ParsedExpression[];
  /** Fields whose absence is an error. */
  readonly reads: readonly FieldReading[];
  /** Fields that are read or tested in such a way that they may be absent. */
  readonly optionalReads: readonly Pick<FieldReading, 'expression' | 'steps'>[];
  /** Fields that are tested by `has`, `in` or `?`, or compared with null, each with the expressions that do so. */
  readonly tests: ReadonlyMap<string, readonly ParsedExpression[]>;
  /** Fields that are the argument of one of `WATCHED_FUNCTIONS`. The node is the call. */
  readonly passed: readonly (FieldReading & { readonly to: string })[];
}

const WATCHED_FUNCTIONS: ReadonlySet<string> = new Set(['quantity', 'isQuantity', 'type']);

/** Reads expressions in the order of their evaluation. What does not parse is left out. */
export function readingsOf(written: readonly WrittenExpression[]): Readings {
  const expressions = written.flatMap((expression): readonly ParsedExpression[] => {
    const result = parseExpression(expression.source, { quotedNames: true });
    return 'parsed' in result ? [{ ...expression, expr: result.parsed.expr, offsets: result.parsed.offsets }] : [];
  });
  const walker = new Walker();
  for (const expression of expressions) walker.read(expression);
  const { reads, optionalReads, tests, passed } = walker;
  return { expressions, reads, optionalReads, tests, passed };
}

/** A value that comes from an object. */
interface Place {
  readonly steps: readonly string[];
  /** Whether it is in an optional, so that its fields can be absent. */
  readonly optional: boolean;
}

type Places = readonly Place[];
type Scope = ReadonlyMap<string, Places>;

const ROOTS: ReadonlySet<string> = new Set(['object', 'oldObject', 'params', 'namespaceObject', 'request']);

/**
 * The most places that are followed for one value. Each variable of a policy can double their number, as in `variables.a.x + variables.a.y`;
 * with this limit the work grows linearly. The shipped policies need fewer than twenty.
 */
const MAX_PLACES = 64;

class Walker {
  readonly reads: FieldReading[] = [];
  readonly optionalReads: Readings['optionalReads'][number][] = [];
  readonly tests = new Map<string, ParsedExpression[]>();
  readonly passed: Readings['passed'][number][] = [];
  readonly #variables = new Map<string, Places>();
  #expression: ParsedExpression | undefined;

  read(expression: ParsedExpression): void {
    this.#expression = expression;
    const places = this.#walk(expression.expr, new Map());
    if (expression.variable !== undefined) this.#variables.set(expression.variable, places);
  }

  /** The places that the value of an expression can have. */
  #walk(expr: Expr, scope: Scope): Places {
    const places = this.#placesOf(expr, scope);
    if (places.length < 2) return places;
    const distinct = new Map(places.map((place) => [JSON.stringify([place.optional, ...place.steps]), place]));
    return [...distinct.values()].slice(0, MAX_PLACES);
  }

  #placesOf(expr: Expr, scope: Scope): Places {
    switch (expr.kind) {
      case 'const':
        return [];
      case 'ident':
        return scope.get(expr.name) ?? (ROOTS.has(expr.name) ? [{ steps: [expr.name], optional: false }] : []);
      case 'select': {
        if (expr.operand.kind === 'ident' && expr.operand.name === 'variables' && !scope.has('variables')) {
          return this.#variables.get(expr.field) ?? [];
        }
        const operand = this.#walk(expr.operand, scope);
        return expr.test ? this.#test(operand, expr.field) : this.#select(expr, operand, expr.field);
      }
      case 'call':
        return this.#call(expr, scope);
      case 'list':
        return expr.elements.flatMap((element) => this.#walk(element, scope)).map(listOf);
      case 'map':
        for (const { key, value } of expr.entries) for (const part of [key, value]) this.#walk(part, scope);
        return [];
      case 'struct':
        for (const { value } of expr.fields) this.#walk(value, scope);
        return [];
      case 'comprehension': {
        const items = this.#walk(expr.range, scope).map(itemOf);
        const initial = this.#walk(expr.init, scope);
        const loop = new Map([...scope, [expr.accumulator, initial], [expr.variable, items]]);
        if (expr.variable2 !== undefined) loop.set(expr.variable, []).set(expr.variable2, items);
        this.#walk(expr.condition, loop);
        const collected = [...initial, ...this.#walk(expr.step, loop)];
        return this.#walk(expr.result, new Map([...scope, [expr.accumulator, collected]]));
      }
    }
  }

  #call(expr: Extract<Expr, { kind: 'call' }>, scope: Scope): Places {
    const target = expr.target ? this.#walk(expr.target, scope) : [];
    const args = expr.args.map((argument) => this.#walk(argument, scope));
    const [first = [], second = [], third = []] = args;
    const [left, right] = expr.args;
    if (WATCHED_FUNCTIONS.has(expr.name)) this.#pass(expr, first);

    switch (expr.name) {
      case '_?._':
      case '_[?_]':
        this.#test(first, constantString(right));
        return first.map(({ steps }) => ({ steps: below(steps, constantString(right)), optional: true }));
      case '_[_]': {
        const key = constantString(right);
        return key === undefined ? first.map(itemOf) : this.#select(expr, first, key);
      }
      case '@in':
        return this.#test(second, constantString(left));
      case '_==_':
      case '_!=_':
        if ([left, right].some((side) => side?.kind === 'const' && side.value === null)) {
          for (const { steps } of [...first, ...second]) if (steps.length === 1) this.#addTest(steps);
        }
        return [];
      case '_?_:_':
        return [...second, ...third];
      case '_+_':
        return [...first, ...second];
      case 'dyn':
        return first;
      case 'orValue':
      case 'or':
        return [...target.map((place) => ({ ...place, optional: expr.name === 'or' })), ...first];
      case 'value':
        return target.map((place) => ({ ...place, optional: false }));
      case 'first':
      case 'last':
        return target.map((place) => ({ ...itemOf(place), optional: true }));
      case 'flatten':
        return target.map(itemOf);
      // The macro `optMap` calls it by its whole name.
      case 'optional.of':
      case 'of':
      case 'ofNonZeroValue':
        return first.map((place) => ({ ...place, optional: true }));
      case 'distinct':
      case 'reverse':
      case 'slice':
      case 'sort':
      case '@sortByAssociatedKeys':
        return target;
      default:
        return [];
    }
  }

  #select(node: Expr, operand: Places, field: string): Places {
    return operand.map((place) => {
      const { optional } = place;
      const steps = below(place.steps, field);
      if (!optional && this.#expression)
        this.reads.push({ expression: this.#expression, node, path: steps.join('.'), steps });
      return { steps, optional };
    });
  }

  #pass(call: Extract<Expr, { kind: 'call' }>, argument: Places): void {
    const expression = this.#expression;
    for (const { steps } of argument)
      if (expression) this.passed.push({ expression, node: call, path: steps.join('.'), steps, to: call.name });
  }

  #test(operand: Places, field: string | undefined): Places {
    for (const { steps } of operand) this.#addTest(below(steps, field));
    return [];
  }

  #addTest(steps: readonly string[]): void {
    const path = steps.join('.');
    const testing = this.tests.get(path) ?? [];
    if (this.#expression && testing.at(-1) !== this.#expression) testing.push(this.#expression);
    this.tests.set(path, testing);
    if (this.#expression) this.optionalReads.push({ expression: this.#expression, steps });
  }
}

function below(steps: readonly string[], field: string | undefined): readonly string[] {
  return field === undefined ? withLast(steps, (last) => `${last}[]`) : [...steps, field];
}

function withLast(steps: readonly string[], change: (last: string) => string): readonly string[] {
  return [...steps.slice(0, -1), change(steps.at(-1) ?? '')];
}

/** A list with one place in it. Its items have that place again. */
function listOf({ steps, optional }: Place): Place {
  return { steps: withLast(steps, (last) => (last.endsWith('[]') ? last.slice(0, -2) : `${last}{}`)), optional };
}

function itemOf({ steps, optional }: Place): Place {
  return { steps: withLast(steps, (last) => (last.endsWith('{}') ? last.slice(0, -2) : `${last}[]`)), optional };
}

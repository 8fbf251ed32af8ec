/**
 * The value of `variables`. A variable is evaluated when it is first read; its result or error is kept. Its cost is not part
 * of the cost of the expression that reads it, but is taken from the same budget (API server: plugin/cel/composition.go).
 *
 * The API server evaluates the variables of a policy again for its conditions, validations and messages, and all expressions again in the
 * second pass of the mutating phase. Here what is known for the same values is only counted again. That saves a quarter of the time.
 */

import { CelError, type Evaluation, Opaque, type Result, type Value } from '#engine/cel/runtime.ts';
import { goQuote, type Work } from '#engine/values';
import { CannotDecide } from '../facts/needs.ts';
import type { ImageFacts } from '../images/image-facts.ts';
import { PER_CALL_LIMIT } from './budget.ts';
import type { Expression } from './expression.ts';
import type { Trace } from './trace.ts';

export type Variable = { readonly name: string } & Expression;

interface Known extends Evaluation {
  /** The variables that it read. */
  readonly reads: readonly Variable[];
}

/** The evaluations for the same values, by `Expression.index`. */
export type KnownEvaluations = (Known | undefined)[];

/** In place of the result of a variable while it is evaluated. */
const RUNNING: unique symbol = Symbol('running');

/** An expression that compiles. */
export type Runnable = Extract<Expression, { readonly program: unknown }>;

export class Variables extends Opaque {
  override readonly typeName = 'kubernetes.variables';
  readonly #definitions: ReadonlyMap<string, Variable>;
  readonly #known: KnownEvaluations;
  readonly #results: (Result | typeof RUNNING | undefined)[] = [];
  readonly #slots: readonly (Value | undefined)[];
  readonly #trace: Trace;
  readonly #work: Work;
  readonly #images: ImageFacts | undefined;
  #cost = 0;
  /** The variables that the present evaluation has read. */
  #reads: Variable[] = [];

  /** `slots` are the values of the scope, which variables can use too. */
  constructor(
    definitions: ReadonlyMap<string, Variable>,
    known: KnownEvaluations,
    slots: readonly (Value | undefined)[],
    trace: Trace,
    work: Work,
    images?: ImageFacts,
  ) {
    super();
    this.#definitions = definitions;
    this.#known = known;
    this.#slots = slots;
    this.#trace = trace;
    this.#work = work;
    this.#images = images;
  }

  override get(name: string): Result | undefined {
    const definition = this.#definitions.get(name);
    if (!definition) return undefined;
    if (this.#reads.at(-1) !== definition) this.#reads.push(definition);
    return this.#read(definition);
  }

  #read(variable: Variable): Result {
    const { name, index } = variable;
    let result = this.#results[index];
    // The second of two variables with the same name can read that name. The API server would never return.
    if (result === RUNNING) throw new CannotDecide(`variable ${goQuote(name)} reads itself`);
    if (result !== undefined) return result;
    this.#results[index] = RUNNING;
    try {
      result = this.#evaluate(variable);
    } finally {
      // Without a result a fact was missing, and the variable has to be evaluated again.
      this.#results[index] = result;
    }
    return result;
  }

  override has(name: string): boolean | CelError {
    const value = this.get(name);
    return value instanceof CelError ? value : value !== undefined;
  }

  /** The cost of the variables that were evaluated since the last call. */
  takeCost(): number {
    const cost = this.#cost;
    this.#cost = 0;
    return cost;
  }

  #evaluate(definition: Variable): Result {
    const { name } = definition;
    if (definition.error !== undefined) {
      return new CelError(`composited variable ${goQuote(name)} fails to compile: ${definition.error}`);
    }
    const { value, cost } = this.evaluate(definition);
    this.#cost += cost;
    this.#trace.expression(definition.field, cost, value);
    if (!(value instanceof CelError)) return value;
    return new CelError(`composited variable ${goQuote(name)} fails to evaluate: ${value.message}`);
  }

  /** Evaluates an expression that can read the variables. The cost of those is not in its own. */
  evaluate(expression: Runnable): Evaluation {
    const known = this.#known[expression.index];
    if (!known) return this.#run(expression);
    for (const read of known.reads) this.#read(read);
    expression.program.repeated?.(this.#slots, known);
    return known;
  }

  #run(expression: Runnable): Evaluation {
    const outer = this.#reads;
    const reads: Variable[] = [];
    this.#reads = reads;
    const { value, cost } = expression.program.evaluate(this.#slots, PER_CALL_LIMIT, this.#work);
    this.#reads = outer;
    this.#images?.throwIfMissing();
    const known = { value, cost, reads };
    this.#known[expression.index] = known;
    return known;
  }
}

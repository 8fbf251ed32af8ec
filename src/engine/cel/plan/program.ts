/** Programs: planned expressions that can be evaluated any number of times. */
import { Work } from '#engine/values';
import { Interrupt } from '../values/interrupt.ts';
import { CelError, type Result, type Value } from '../values/values.ts';
import { PlanError } from './code.ts';
import type { Frame, TypedData } from './frame.ts';
import { type ProgramOptions, planCode } from './planner.ts';

export interface Evaluation {
  readonly value: Result;
  /** The cost that the API server would count. */
  readonly cost: number;
}

export interface Program {
  /**
   * Evaluates with the values of the variables, in the order of `ProgramOptions.slots`; `undefined` is a variable
   * without a value. When the cost exceeds `limit`, the evaluation ends with the API server's error and the cost at
   * that point.
   *
   * `work` counts what the evaluation really does, which the cost does not always show. It is the same for all evaluations
   * of a review; by default each one has its own. Throws `OutOfWork`; no expression can catch it.
   */
  evaluate(slots: readonly (Value | undefined)[], limit: number, work?: Work): Evaluation;
}

/** Plans stored code. `error` is the reason when that is not possible: another form, or unknown names. */
export function planProgram(code: unknown, options: ProgramOptions): Program | { readonly error: string } {
  try {
    const optionalSizes = !options.dialect?.flatOptionalCosts && !options.dialect?.flatOptionalCostsAgain;
    const plan = { typedData: options.typedData, optionalSizes, ...planCode(code, options) };
    return { evaluate: (slots, limit, work = new Work(MAX_STEPS)) => evaluate(plan, slots, limit, work) };
  } catch (error) {
    if (error instanceof PlanError) return { error: error.message };
    throw error;
  }
}

/** The work of an evaluation that is not part of a review: about one second. */
const MAX_STEPS = 100_000_000;

const NO_LOCALS: Result[] = [];

interface Plan extends ReturnType<typeof planCode> {
  readonly typedData: TypedData | undefined;
  readonly optionalSizes: boolean;
}

function evaluate(
  { run, locals, steps, typedData, optionalSizes }: Plan,
  vars: readonly (Value | undefined)[],
  limit: number,
  work: Work,
): Evaluation {
  work.spend(steps);
  const frame: Frame = {
    vars,
    locals: locals === 0 ? NO_LOCALS : new Array<Result | undefined>(locals),
    cost: 0,
    limit,
    work,
    typedData,
    optionalSizes,
    text: '',
    textSize: 0,
  };
  try {
    const value = run(frame);
    return { value, cost: frame.cost };
  } catch (error) {
    if (error instanceof Interrupt) return { value: new CelError(error.message), cost: frame.cost };
    throw error;
  }
}

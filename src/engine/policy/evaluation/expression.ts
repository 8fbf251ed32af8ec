/** Expressions of loaded policies, with their programs. */
import type { Evaluation, Value } from '#engine/cel/runtime.ts';
import type { Work } from '#engine/values';
import type { CompiledExpression } from '../compiled/format.ts';

/** A program of `#cel/runtime` that counts what it does on the work of the whole review. */
export interface CountedProgram {
  evaluate(slots: readonly (Value | undefined)[], limit: number, work: Work): Evaluation;
  /** Called when an evaluation for the same values is used again. */
  repeated?(slots: readonly (Value | undefined)[], evaluation: Evaluation): void;
}

/** Makes a program of the compiled code of a field. Throws when the code cannot run. */
export type Planner = (code: unknown, field: string) => CountedProgram;

export type Expression = {
  readonly source: string;
  /** The path of the expression in the policy, for records. */
  readonly field: string;
  /** Its number among the expressions of its policy, from 0. */
  readonly index: number;
} & (
  | { readonly program: CountedProgram; readonly error?: undefined }
  /** The API server's text of why the expression does not compile. */
  | { readonly error: string }
);

export type LoadExpression = (compiled: CompiledExpression, field: string) => Expression;

export function expressionLoader(policy: string, plan: Planner): LoadExpression {
  let count = 0;
  return (compiled, field) => {
    const { source } = compiled;
    const index = count++;
    if ('error' in compiled) return { source, field, index, error: compiled.error };
    return { source, field, index, program: plan(compiled.code, `${policy}: ${field}`) };
  };
}

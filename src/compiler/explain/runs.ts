/** What was evaluated for a request: the records of its outcome, joined with the values that the expressions had. */
import type { Part } from '#engine/cel';
import type { CelError, Value } from '#engine/cel/runtime.ts';
import { type DiffOperation, diff } from '#engine/jsonpatch';
import { type DecisionRecord, type EvaluatedCode, type Outcome, SLOTS } from '#engine/policy';
import { isObject, type JsonObject, unbounded } from '#engine/values';
import type { PolicyExpression } from './expressions.ts';

export interface ExpressionRun extends PolicyExpression {
  readonly result: Value | CelError;
  /** The CEL cost, as the API server counts it. */
  readonly cost: number;
  /** The expression with the values of its parts. */
  readonly part?: Part;
  /** What a mutation changed in the object. */
  readonly patch?: readonly DiffOperation[];
}

/** The expressions of one policy, for a binding, a param and a pass. */
export interface Run extends Pick<DecisionRecord, 'policy' | 'binding' | 'param' | 'pass'> {
  readonly steps: readonly ExpressionRun[];
}

/** INVARIANT: the records and `evaluated` have the expressions in the same order, that in which they ended. */
export function runsOf(
  { records, object }: Outcome,
  evaluated: readonly EvaluatedCode[],
  explain: (record: DecisionRecord, one: EvaluatedCode) => ExpressionRun | undefined,
): readonly Run[] {
  const runs = new Map<string, Run & { readonly steps: ExpressionRun[] }>();
  let position = 0;
  // A copy, since the evaluation of parts can add records.
  for (const record of [...records]) {
    const { policy, binding, param, pass } = record;
    const key = JSON.stringify([policy, binding, param, pass]);
    const run = runs.get(key) ?? { policy, binding, param, pass, steps: [] };
    runs.set(key, run);
    if (record.kind === 'mutate') {
      const [before, after] = [objectOf(evaluated[position - 1]), objectOf(evaluated[position]) ?? object];
      const last = run.steps.pop();
      if (last) run.steps.push(before && after ? { ...last, patch: diff(before, after, unbounded()) } : last);
      continue;
    }
    const found = evaluated[position++];
    const step = found && explain(record, found);
    if (step) run.steps.push(step);
  }
  return [...runs.values()];
}

/** The object that an expression read. */
function objectOf(evaluated: EvaluatedCode | undefined): JsonObject | undefined {
  const object = evaluated?.slots[SLOTS.indexOf('object')];
  return isObject(object) ? (object as JsonObject) : undefined;
}

/** Calls of operators and functions that need no library. Each gets the fastest step that its operands allow. */
import { unbounded } from '#engine/values';
import type { Dialect } from '../dialect.ts';
import { compileRegexp } from '../library/regexp.ts';
import type { Value } from '../values/values.ts';
import { negate, not } from './arithmetic.ts';
import { PlanError } from './code.ts';
import { chargeUnits, type Step } from './frame.ts';
import {
  binaryStep,
  constantEquality,
  constantKeyStep,
  equalityStep,
  intComparison,
  membershipStep,
  operatorOf,
} from './operator-steps.ts';
import { type Planned, plannedStep, stepOf } from './planned.ts';
import { sizeStep, typedOptional, UNARY, unaryStep } from './standard-functions.ts';
import { constantMatch, constantTextTest } from './string-tests.ts';

export interface BuiltinOptions {
  readonly dialect: Dialect;
  readonly hasTypedData: boolean;
  /** Whether to compile constant patterns now. */
  readonly verify: boolean;
}

interface Call {
  readonly name: string;
  /** The overload that the checker chose. */
  readonly id: string | undefined;
  readonly args: readonly Planned[];
  readonly method: boolean;
}

/** The step of an operator or function that needs no library, the fastest one for its operands; `undefined` for others. */
export function builtinCall({ name, id, args, method }: Call, options: BuiltinOptions): Planned | undefined {
  const { dialect, hasTypedData } = options;
  const [left, right] = args;
  if (!left) return undefined;
  if (args.length === 1) {
    const operand = stepOf(left, dialect);
    const errorCost = dialect.freeErrors ? 0 : 1;
    if (name === '!_') return plannedStep(unaryStep(not, operand, 1));
    if (name === '-_') return plannedStep(unaryStep(negate, operand, errorCost));
    if (name === '@not_strictly_false') return plannedStep(notStrictlyFalse(operand));
    if (name === 'size') return plannedStep(sizeStep(operand, errorCost));
    if (hasTypedData && name === 'optional.ofNonZeroValue') return plannedStep(typedOptional(operand, errorCost));
    const unary = UNARY.get(name);
    return unary && plannedStep(unaryStep(unary, operand, errorCost));
  }
  if (args.length !== 2 || !right) return undefined;
  if (name === '_==_' || name === '_!=_')
    return plannedStep(equality(stepOf(left, dialect), right, name === '_!=_', dialect));
  const operator = operatorOf(name, dialect);
  if (!operator) return undefined;
  if (left.kind === 'const' && typeof left.value === 'string' && name === '@in' && id !== 'in_list') {
    const lookup = constantKeyStep(left.value, stepOf(right, dialect), dialect);
    if (lookup) return plannedStep(lookup);
  }
  const first = stepOf(left, dialect);
  if (right.kind === 'const') {
    const special = constantRight({ name, id, method }, first, right.value, options);
    if (special) return special;
  }
  return plannedStep(binaryStep(operator, id, first, stepOf(right, dialect), dialect));
}

function equality(left: Step, right: Planned, negated: boolean, dialect: Dialect): Step {
  if (right.kind === 'const') {
    const { value } = right;
    const scalar = value === null || typeof value === 'string' || typeof value === 'boolean';
    if (scalar || (typeof value === 'number' && Number.isInteger(value))) {
      return constantEquality(left, value, negated, dialect);
    }
  }
  return equalityStep(left, stepOf(right, dialect), negated, dialect);
}

/** Calls whose last argument is constant. */
function constantRight(
  { name, id, method }: Omit<Call, 'args'>,
  left: Step,
  value: Value,
  { dialect, verify }: BuiltinOptions,
): Planned | undefined {
  if (name === 'matches' && typeof value === 'string') {
    if (verify) {
      const regexp = compileRegexp(value, unbounded());
      if ('error' in regexp) throw new PlanError(regexp.error);
    }
    return plannedStep(constantMatch(left, value, method || dialect.globalMatchCosts === true));
  }
  if ((name === 'startsWith' || name === 'endsWith') && typeof value === 'string') {
    return plannedStep(constantTextTest(name, left, value, dialect));
  }
  if (name === '@in' && id === 'in_list' && Array.isArray(value)) {
    if (value.length === 0) return { kind: 'const', value: false };
    const member = membershipStep(left, value);
    return member && plannedStep(member);
  }
  if (typeof value === 'number' && Number.isInteger(value)) {
    const comparison = intComparison(name, left, value, dialect);
    return comparison && plannedStep(comparison);
  }
  return undefined;
}

function notStrictlyFalse(operand: Step): Step {
  return (frame) => {
    const value = operand(frame);
    chargeUnits(frame, 1);
    return value !== false;
  };
}

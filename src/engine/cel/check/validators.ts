/** The checks that Kubernetes adds to those of cel-go. They look at literals only. */
import { memo, unbounded } from '#engine/values';
import type { Fault, Issue } from '../issues.ts';
import { compileRegexp } from '../library/regexp.ts';
import { type FormatVerb, formatParts } from '../library/string-format.ts';
import { children, type Expr } from '../syntax/ast.ts';
import { parseDuration, parseTimestamp, timestampFromSeconds } from '../values/time.ts';
import { type CelType, isOptional, sameType } from '../values/types.ts';
import { CelError, isInt, type Value } from '../values/values.ts';
import type { CheckedExpr } from './checker.ts';

/** Runs all validators on a checked expression, in Kubernetes' order. */
export function runValidators(checked: CheckedExpr): readonly Issue[] {
  const issues: Issue[] = [];
  const report: Report = (expr, fault) => issues.push({ offset: checked.offsets.get(expr.id), ...fault });
  const parts: (readonly [Expr, boolean])[] = [];
  walk(checked.expr, false, (expr, exempt) => {
    if (expr.kind === 'call' || expr.kind === 'list' || expr.kind === 'map') parts.push([expr, exempt]);
  });
  for (const validator of VALIDATORS) for (const [expr, exempt] of parts) validator(expr, exempt, checked, report);
  return issues;
}

type Report = (expr: Expr, fault: Fault) => void;
/** It gets each call, list and map. */
type Validator = (expr: Expr, exempt: boolean, checked: CheckedExpr, report: Report) => void;

/**
 * Visits every node. `exempt` is true inside a call of `format`, where the elements of literals can have several types.
 */
function walk(expr: Expr, exempt: boolean, visit: (expr: Expr, exempt: boolean) => void): void {
  visit(expr, exempt);
  const inside = exempt || (expr.kind === 'call' && expr.name === 'format');
  for (const child of children(expr)) walk(child, inside, visit);
}

/** A literal argument of a conversion must convert. */
function literalArgument(name: 'duration' | 'timestamp' | 'matches', valid: (value: Value) => boolean): Validator {
  return (expr, _exempt, _checked, report) => {
    if (expr.kind !== 'call' || expr.name !== name || expr.args.length < 1) return;
    const [argument] = expr.args;
    if (argument?.kind === 'const' && !valid(argument.value)) report(argument, { code: 'invalid-argument', name });
  };
}

const durations = literalArgument(
  'duration',
  (value) => typeof value === 'string' && !(parseDuration(value) instanceof CelError),
);

const timestamps = literalArgument('timestamp', (value) => {
  if (typeof value === 'string') return !(parseTimestamp(value) instanceof CelError);
  return isInt(value) && !(timestampFromSeconds(BigInt(value)) instanceof CelError);
});

/** A prefilter asks for each pattern again in each of its cases. */
const validPatterns = memo<boolean>(1_000);

export function isValidPattern(pattern: string): boolean {
  return validPatterns(pattern, () => !('error' in compileRegexp(pattern, unbounded())));
}

/**
 * Checks the first argument after the receiver. In the global form `matches(text, pattern)` that is the text, as in
 * cel-go.
 */
const patterns = literalArgument('matches', (value) => typeof value !== 'string' || isValidPattern(value));

/** The elements, keys and values of a literal must each have exactly one type; `dyn` is a type of its own. */
const homogeneous: Validator = (expr, exempt, checked, report) => {
  if (exempt) return;
  const typeOf = (part: Expr, optional: boolean): CelType => {
    const type = checked.types.get(part.id) as CelType;
    return optional && isOptional(type) ? (type.params[0] as CelType) : type;
  };
  const compareAll = (parts: readonly (readonly [Expr, boolean])[]): void => {
    const [first, ...rest] = parts;
    if (!first) return;
    const expected = typeOf(...first);
    for (const part of rest) {
      const type = typeOf(...part);
      if (sameType(type, expected)) continue;
      report(part[0], { code: 'mixed-types', expected, found: type });
      if (expr.kind === 'list') return;
    }
  };
  if (expr.kind === 'list') compareAll(expr.elements.map((element, index) => [element, expr.optional.includes(index)]));
  if (expr.kind !== 'map') return;
  compareAll(expr.entries.map((entry) => [entry.key, false]));
  compareAll(expr.entries.map((entry) => [entry.value, entry.optional]));
};

/** A literal format string must fit a literal list of arguments. */
const formats: Validator = (expr, _exempt, checked, report) => {
  if (expr.kind !== 'call' || expr.name !== 'format' || expr.target?.kind !== 'const') return;
  const { value } = expr.target;
  const [list] = expr.args;
  if (typeof value !== 'string' || list?.kind !== 'list') return;
  const { elements } = list;
  let used = 0;
  for (const part of formatParts(value, elements.length)) {
    if (part.kind === 'text') continue;
    if (part.kind === 'fault') {
      report(expr, { code: 'invalid-format', reason: part.message });
      return;
    }
    used = part.index + 1;
    const element = elements[part.index] as Expr;
    const found = checked.types.get(element.id) as CelType;
    if (found.kind !== 'dyn' && !FORMATTED_TYPES[part.verb].includes(found.kind)) {
      report(element, { code: 'format-argument', verb: part.verb, found });
      return;
    }
  }
  if (used < elements.length) {
    report(expr, { code: 'unused-format-arguments', used, given: elements.length });
  }
};

/** The types that each verb formats. */
const FORMATTED_TYPES: Readonly<Record<FormatVerb, readonly CelType['kind'][]>> = {
  s: ['list', 'map', 'bool', 'bytes', 'double', 'duration', 'int', 'null', 'string', 'timestamp', 'type', 'uint'],
  d: ['int', 'uint'],
  f: ['double', 'string'],
  e: ['double', 'string'],
  b: ['int', 'uint', 'bool'],
  x: ['int', 'uint', 'string', 'bytes'],
  X: ['int', 'uint', 'string', 'bytes'],
  o: ['int', 'uint'],
};

const VALIDATORS: readonly Validator[] = [durations, timestamps, patterns, homogeneous, formats];

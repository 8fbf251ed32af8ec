/**
 * Parameters as variables of the policy, so that each keeps its name and can be changed in one place. The Rego is translated again with a
 * parameter as an unknown value. That result counts if it is as good as the one with the constant.
 */

import { isList, isObject, type Json, type JsonObject } from '#engine/values';
import { attempt } from '../input.ts';
import { arg, identifier } from '../ir/expr.ts';
import { freeName } from '../ir/print.ts';
import type { Expr } from '../ir/types.ts';
import type { Check, Condition } from '../native.ts';
import { COMPUTED_PATTERN, INVALID_PATTERN } from './builtins/patterns.ts';
import { celName } from './flow/flow.ts';
import { constantExpr } from './values/types.ts';
import { computed, fromJson, struct, type Value } from './values/value.ts';

export interface Parameter extends Condition {
  /** Below `parameters`. */
  readonly path: readonly string[];
}

export interface Translation {
  /** All its CEL, without the lists of constants. */
  readonly text: string;
  readonly notes: readonly string[];
  readonly validations: readonly Check[];
}

/** A switch or an empty list turns rules off, so it stays a constant. */
function canVary(value: Json): boolean {
  return isList(value) ? value.length > 0 : (typeof value === 'string' && value !== '') || Number.isSafeInteger(value);
}

function leavesOf(object: JsonObject, path: readonly string[] = []): readonly (readonly [readonly string[], Json])[] {
  return Object.entries(object).flatMap(([key, value]) =>
    isObject(value) ? leavesOf(value, [...path, key]) : [[[...path, key], value] as const],
  );
}

/** The parameters that can become variables. `runAsUser.ranges` gets the name `runAsUser_ranges`. */
function candidatesIn(parameters: Json): readonly Parameter[] {
  const names = new Set<string>();
  return (isObject(parameters) ? leavesOf(parameters) : [])
    .filter(([, value]) => canVary(value))
    .map(([path, value]) => {
      const written = path.join('_').replace(/\W/g, '_');
      const name = freeName(celName(written) ?? `parameter_${written}`, (one) => !names.has(one));
      names.add(name);
      return { name, path, expression: constantExpr(value) };
    });
}

/** `input.parameters`, with references to the variables in the place of their values. */
export function parametersValue(value: Json, variables: readonly Parameter[], depth = 0): Value {
  const [first] = variables;
  if (first?.path.length === depth) return computed(identifier(`variables.${first.name}`, first.expression.type));
  if (!first || !isObject(value)) return fromJson(value);
  return struct(
    Object.entries(value).map(([key, inner]) => {
      const below = variables.filter(({ path }) => path[depth] === key);
      return [key, parametersValue(inner, below, depth + 1)];
    }),
  );
}

/** These need a newer Kubernetes, or all objects of a kind. */
const COSTLY = /\.(?:distinct|flatten|sort|sortBy|slice|reverse|range|List)\(/g;

/** In characters: a variable may cost a short test, such as `size(variables.repos) > 0`, which a constant decides. */
const ALLOWED_GROWTH = 250;
/** Each parameter that is tried alone costs a translation. */
const MOST_TRIED = 8;

/** CEL compiles a pattern that is not a constant again for each item of a loop. */
function hasPatternInLoop(expr: Expr, isInLoop = false): boolean {
  if (isInLoop && expr.kind === 'method' && expr.name === 'matches' && arg(expr, 1).kind !== 'literal') return true;
  return expr.args.some((part, index) => hasPatternInLoop(part, isInLoop || (expr.kind === 'loop' && index > 0)));
}

function isSlow({ validations }: Translation): boolean {
  return validations.some(({ expression, messageExpression = expression }) =>
    [expression, messageExpression].some((one) => hasPatternInLoop(one)),
  );
}

function isAsGood(next: Translation, folded: Translation): boolean {
  const { text, notes } = next;
  // A pattern in a variable counts as computed. It is valid if the translation with constants met no invalid one.
  const hasValidPatterns = !folded.notes.some((note) => note.startsWith(INVALID_PATTERN));
  return (
    text.length <= folded.text.length + ALLOWED_GROWTH &&
    (!isSlow(next) || isSlow(folded)) &&
    notes.every((note) => (note === COMPUTED_PATTERN ? hasValidPatterns : folded.notes.includes(note))) &&
    (text.match(COSTLY) ?? []).every((call) => folded.text.includes(call))
  );
}

export interface Chosen<Result> {
  readonly result: Result;
  /** The parameters that it reads as variables. */
  readonly variables: readonly Parameter[];
  /** The parameters that are written into its expressions. */
  readonly constants: readonly Parameter[];
}

/** `folded` is the translation without any variable. `translate` may throw `Unsupported`. */
export function withVariables<Result extends Translation>(
  parameters: Json,
  folded: Result,
  translate: (variables: readonly Parameter[]) => Result,
): Chosen<Result> {
  const candidates = candidatesIn(parameters);
  let [result, chosen]: [Result, readonly Parameter[]] = [folded, []];
  const tryWith = (more: readonly Parameter[]): boolean => {
    const next = attempt(
      () => translate([...chosen, ...more]),
      () => undefined,
    );
    if (!next || !isAsGood(next, folded)) return false;
    [result, chosen] = [next, [...chosen, ...more]];
    return true;
  };
  if (candidates.length > 0 && !tryWith(candidates) && candidates.length > 1)
    for (const candidate of candidates.slice(0, MOST_TRIED)) tryWith([candidate]);
  const used = new Set(result.text.match(/(?<=\bvariables\.)\w+/g));
  return {
    result,
    variables: chosen.filter(({ name }) => used.has(name)),
    constants: candidates.filter((one) => !chosen.includes(one)),
  };
}

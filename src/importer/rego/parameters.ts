/**
 * Turns a constraint's parameters into variables of the policy, so that each keeps its name and can be changed in one
 * place: `repos: [a]` becomes `variables.repos`.
 *
 * The Rego is translated again with a parameter as an unknown value. That result is used if it is about as good as the
 * one with the constant (`isAsGood`).
 */

import { isList, isObject, type Json, type JsonObject } from '#engine/values';
import { attempt } from '../input.ts';
import { arg, identifier } from '../ir/expr.ts';
import { freeName } from '../ir/print.ts';
import type { IrExpr } from '../ir/types.ts';
import type { DraftValidation, NamedCondition } from '../native.ts';
import { COMPUTED_PATTERN, INVALID_PATTERN } from './builtins/patterns.ts';
import { celName } from './flow/flow.ts';
import { constantExpr } from './values/types.ts';
import { computed, fromJson, type RegoValue, struct } from './values/value.ts';

export interface Parameter extends NamedCondition {
  /** Below `parameters`. */
  readonly path: readonly string[];
}

export interface ParameterTranslation {
  /** All its CEL, without the lists of constants. */
  readonly text: string;
  readonly notes: readonly string[];
  readonly validations: readonly DraftValidation[];
}

/**
 * Whether a value may become a variable: a non-empty list or string, or an integer. A bool or an empty value often
 * turns rules off, so it stays a constant.
 */
function canVary(value: Json): boolean {
  return isList(value) ? value.length > 0 : (typeof value === 'string' && value !== '') || Number.isSafeInteger(value);
}

/** Lists the values in nested maps, each with its path. */
function leavesOf(object: JsonObject, path: readonly string[] = []): readonly (readonly [readonly string[], Json])[] {
  return Object.entries(object).flatMap(([key, value]) =>
    isObject(value) ? leavesOf(value, [...path, key]) : [[[...path, key], value] as const],
  );
}

/** Returns the parameters that can become variables. `runAsUser.ranges` gets the name `runAsUser_ranges`. */
function candidatesIn(parameters: Json): readonly Parameter[] {
  const names = new Set<string>();
  return (isObject(parameters) ? leavesOf(parameters) : [])
    .filter(([, value]) => canVary(value))
    .map(([path, value]) => {
      const written = path.join('_').replace(/\W/g, '_');
      const name = freeName(celName(written) ?? `parameter_${written}`, (proposal) => !names.has(proposal));
      names.add(name);
      return { name, path, expression: constantExpr(value) };
    });
}

/**
 * Builds `input.parameters`, with references to the variables in place of their values. In the recursion, `value` is
 * `depth` levels down, and `variables` are those at or below it.
 */
export function parametersValue(value: Json, variables: readonly Parameter[], depth = 0): RegoValue {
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

/** Calls that need a newer Kubernetes, or all objects of a kind. */
const COSTLY = /\.(?:distinct|flatten|sort|sortBy|slice|reverse|range|List)\(/g;

/** In characters: a variable may cost a short test, such as `size(variables.repos) > 0`, which a constant decides. */
const ALLOWED_GROWTH = 250;
/** How many parameters are tried alone. Each costs a translation. */
const MAX_TRIED_ALONE = 8;

/** Whether a loop matches a pattern that is not a constant, which CEL compiles again for each item. */
function hasPatternInLoop(expr: IrExpr, isInLoop = false): boolean {
  if (isInLoop && expr.kind === 'method' && expr.name === 'matches' && arg(expr, 1).kind !== 'literal') return true;
  return expr.args.some((part, index) => hasPatternInLoop(part, isInLoop || (expr.kind === 'loop' && index > 0)));
}

function isSlow({ validations }: ParameterTranslation): boolean {
  return validations.some(({ expression, messageExpression = expression }) =>
    [expression, messageExpression].some((expr) => hasPatternInLoop(expr)),
  );
}

/**
 * Whether a translation with variables can replace the `folded` one: it is not much longer, and adds no pattern in a
 * loop, no note and no costly call.
 */
function isAsGood(next: ParameterTranslation, folded: ParameterTranslation): boolean {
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

/**
 * Chooses the parameters that become variables. It tries all at once, and if that fails adds them one at a time.
 * `folded` is the translation without any variable. `translate` may throw `Unsupported`, which only rejects that
 * attempt.
 */
export function withVariables<Result extends ParameterTranslation>(
  parameters: Json,
  folded: Result,
  translate: (variables: readonly Parameter[]) => Result,
): Chosen<Result> {
  const candidates = candidatesIn(parameters);
  let result = folded;
  let chosen: readonly Parameter[] = [];
  const tryWith = (added: readonly Parameter[]): boolean => {
    const next = attempt(
      () => translate([...chosen, ...added]),
      () => undefined,
    );
    if (!next || !isAsGood(next, folded)) return false;

    result = next;
    chosen = [...chosen, ...added];
    return true;
  };

  const acceptsAll = candidates.length === 0 || tryWith(candidates);
  if (!acceptsAll && candidates.length > 1)
    for (const candidate of candidates.slice(0, MAX_TRIED_ALONE)) tryWith([candidate]);

  const used = new Set(result.text.match(/(?<=\bvariables\.)\w+/g));
  return {
    result,
    variables: chosen.filter(({ name }) => used.has(name)),
    constants: candidates.filter((candidate) => !chosen.includes(candidate)),
  };
}

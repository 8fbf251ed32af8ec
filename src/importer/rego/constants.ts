/** Gives the lists of parameters and of constant rules their names again, so that each is written once and can be changed in one place. */

import { isList, type Json, stringifyJson } from '#engine/values';
import { arg, identifier, isOperator } from '../ir/expr.ts';
import { freeName, wordsOf } from '../ir/print.ts';
import type { Expr } from '../ir/types.ts';
import type { Check, Condition } from '../native.ts';
import { celName, loopVariable } from './flow/flow.ts';
import type { Value } from './values/value.ts';

/** In characters. A shorter list that has no name stays where it is used. */
const LEAST_LENGTH = 60;

function keyOf(list: readonly Json[]): string {
  return list.map(stringifyJson).sort().join();
}

function listsIn(value: Value, name: string): readonly (readonly [string, string])[] {
  if (value.kind === 'struct') return [...value.fields].flatMap(([key, field]) => listsIn(field.value, key));
  const items = value.kind === 'tuple' ? value.items : value.kind === 'collection' ? (value.constants ?? []) : [];
  const scalars = items.flatMap((item) => (item.kind === 'computed' ? [item.expr.value ?? null] : []));
  return items.length > 1 && scalars.length === items.length ? [[keyOf(scalars), name]] : [];
}

/** What the strings of a list are, by the method that gets them. */
const ROLES: Readonly<Record<string, string>> = { startsWith: 'prefixes', endsWith: 'suffixes', matches: 'patterns' };

/** A name for a list that has none, from its use in `parent`: `kinds` in `object.kind in […]`. */
function nameByUse(parent: Expr): string | undefined {
  const uses = (expr: Expr): readonly Expr[] =>
    expr.args.some(({ id }) => id && id === arg(parent, 1).id) ? [expr] : expr.args.flatMap(uses);
  const [use = parent] = parent.kind === 'loop' ? uses(arg(parent, 2)) : [];
  if (use.kind === 'method' && Object.hasOwn(ROLES, use.name)) return ROLES[use.name];
  const word = wordsOf(arg(use, 0)).at(-1);
  if (isOperator(use, 'in') || isOperator(use, '==')) return word && `${word.replace(/y$/, 'ie').replace(/s$/, '')}s`;
  return word && `${word.replace(/s$/, '')}_keys`;
}

/** `constants` have the author's names. Of two names for one list, the earlier counts. `taken` are other variables of the policy. */
export function withNamedLists(
  checks: readonly Check[],
  constants: readonly (readonly [Value, string])[],
  taken: readonly Condition[],
): { readonly variables: readonly Condition[]; readonly validations: readonly Check[] } {
  const names = new Map(constants.flatMap(([value, name]) => listsIn(value, name)).reverse());
  const variables = new Map<string, Condition>();
  const change = (expr: Expr, parent = expr): Expr => {
    if (!isList(expr.value)) return withItemName({ ...expr, args: expr.args.map((part) => change(part, expr)) });
    const text = stringifyJson(expr.value);
    const parameter = names.get(keyOf(expr.value));
    if (parameter === undefined && text.length < LEAST_LENGTH) return expr;
    const isFree = (name: string): boolean => [...taken, ...variables.values()].every((other) => other.name !== name);
    const variable = variables.get(text) ?? {
      name: freeName(celName(parameter ?? '') ?? celName(nameByUse(parent) ?? '') ?? 'values', isFree),
      expression: expr,
    };
    variables.set(text, variable);
    return identifier(`variables.${variable.name}`, expr.type);
  };
  const validations = checks.map((check) => ({
    ...check,
    expression: change(check.expression),
    messageExpression: check.messageExpression && change(check.messageExpression),
  }));
  return { variables: [...variables.values()], validations };
}

/** `variables.registries.all(item, …)` becomes `variables.registries.all(registry, …)`. The printer takes the name from the declaration. */
function withItemName(expr: Expr): Expr {
  const [list, item] = [arg(expr, 0), arg(expr, 1)];
  if (expr.arity !== 1 || item.name !== 'item' || list.kind !== 'name') return expr;
  const { name } = loopVariable({ ...list, kind: 'named' });
  return { ...expr, args: expr.args.with(1, { ...item, name }) };
}

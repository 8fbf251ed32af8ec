/**
 * Moves lists of constants into variables of the policy, so that each is written once and can be changed in one place.
 * The evaluation has folded parameters and constant rules into literals. This finds their names again by their items.
 */

import { isList, type Json, stringifyJson } from '#engine/values';
import { arg, identifier, isOperator } from '../ir/expr.ts';
import { freeName, wordsOf } from '../ir/print.ts';
import type { IrExpr } from '../ir/types.ts';
import type { DraftValidation, NamedCondition } from '../native.ts';
import { celName, loopVariable } from './flow/flow.ts';
import type { RegoValue } from './values/value.ts';

/** In characters. A shorter list that has no name stays where it is used. */
const MIN_NAMED_LENGTH = 60;

/** Returns a key that is the same for lists with the same items in any order, since a set's members get sorted. */
function listKey(list: readonly Json[]): string {
  return list.map(stringifyJson).sort().join();
}

/** Finds the lists of two or more scalars in a value, as `[key, name]`. One in a field has the name of that field. */
function listsIn(value: RegoValue, name: string): readonly (readonly [string, string])[] {
  if (value.kind === 'struct') return [...value.fields].flatMap(([key, field]) => listsIn(field.value, key));
  if (value.kind === 'computed') return [];

  const items = value.kind === 'tuple' ? value.items : (value.constants ?? []);
  const scalars = items.flatMap((item) => (item.kind === 'computed' ? [item.expr.value ?? null] : []));
  return items.length > 1 && scalars.length === items.length ? [[listKey(scalars), name]] : [];
}

/** What the strings of a list are, by the method that gets them. */
const ROLES: Readonly<Record<string, string>> = { startsWith: 'prefixes', endsWith: 'suffixes', matches: 'patterns' };

/** Proposes a name for a list from its use in `parent`, such as `kinds` for `object.kind in […]`. */
function nameByUse(parent: IrExpr): string | undefined {
  // If `parent` is a loop over the list, the use is the first node that reads the loop's variable.
  const uses = (expr: IrExpr): readonly IrExpr[] =>
    expr.args.some(({ id }) => id && id === arg(parent, 1).id) ? [expr] : expr.args.flatMap(uses);
  const [use = parent] = parent.kind === 'loop' ? uses(arg(parent, 2)) : [];
  if (use.kind === 'method' && Object.hasOwn(ROLES, use.name)) return ROLES[use.name];

  const word = wordsOf(arg(use, 0)).at(-1);
  if (isOperator(use, 'in') || isOperator(use, '==')) return word && `${word.replace(/y$/, 'ie').replace(/s$/, '')}s`;
  return word && `${word.replace(/s$/, '')}_keys`;
}

/**
 * Replaces each list literal that has a name, or is long, with `variables.<name>`, and returns those variables too.
 * `constants` are values with the author's names. Of two names for one list, the earlier counts. `taken` are the other
 * variables of the policy.
 */
export function withNamedLists(
  checks: readonly DraftValidation[],
  constants: readonly (readonly [RegoValue, string])[],
  taken: readonly NamedCondition[],
): { readonly variables: readonly NamedCondition[]; readonly validations: readonly DraftValidation[] } {
  const names = new Map(constants.flatMap(([value, name]) => listsIn(value, name)).reverse());
  const variables = new Map<string, NamedCondition>();
  const replaceLists = (expr: IrExpr, parent = expr): IrExpr => {
    if (!isList(expr.value)) return withItemName({ ...expr, args: expr.args.map((part) => replaceLists(part, expr)) });

    const text = stringifyJson(expr.value);
    const authorName = names.get(listKey(expr.value));
    if (authorName === undefined && text.length < MIN_NAMED_LENGTH) return expr;

    const isFree = (name: string): boolean => [...taken, ...variables.values()].every((other) => other.name !== name);
    const variable = variables.get(text) ?? {
      name: freeName(celName(authorName ?? '') ?? celName(nameByUse(parent) ?? '') ?? 'values', isFree),
      expression: expr,
    };

    variables.set(text, variable);
    return identifier(`variables.${variable.name}`, expr.type);
  };

  const validations = checks.map((check) => ({
    ...check,
    expression: replaceLists(check.expression),
    messageExpression: check.messageExpression && replaceLists(check.messageExpression),
  }));

  return { variables: [...variables.values()], validations };
}

/**
 * Names a loop's variable after the list that has just got a name: `variables.registries.all(item, …)` becomes
 * `variables.registries.all(registry, …)`. The printer takes the name from the declaration.
 */
function withItemName(expr: IrExpr): IrExpr {
  const list = arg(expr, 0);
  const item = arg(expr, 1);
  if (expr.arity !== 1 || item.name !== 'item' || list.kind !== 'name') return expr;
  const { name } = loopVariable({ ...list, kind: 'named' });
  return { ...expr, args: expr.args.with(1, { ...item, name }) };
}

/**
 * Narrows a look-up of all objects to one by value. A uniqueness rule goes through every object of a resource to find
 * those that share a value with the request, and in a large cluster that exceeds the cost limit of CEL.
 * `resource.ListBy` returns only those objects.
 *
 * With `L` for `resource.List("v1", "services", "")`, the test
 *
 *   L.items.exists(other, other.spec.clusterIP == object.spec.clusterIP)
 *
 * runs over `resource.ListBy("v1", "services", "", "spec.clusterIP", [object.spec.clusterIP]).items` instead. The loop
 * keeps its test, so the look-up may return too many objects, but never too few.
 */

import {
  arg,
  call,
  declaredBy,
  EMPTY_LIST,
  isClosed,
  isOperator,
  listOf,
  mentions,
  named,
  node,
  same,
  select,
  stringLiteralOf,
  TRUE,
  unnamed,
} from './expr.ts';
import { and, buildComparison, choose, not, or, replacePart, termsOf } from './logic.ts';
import { every, flattenLists, loop, some } from './loops.ts';
import { comparedByLike, like } from './strings.ts';
import { BOOL, type IrExpr, listType } from './types.ts';

/** A fact for each of some loop variables, by the variable's `id`. */
type Known<Fact> = ReadonlyMap<symbol | undefined, Fact>;

/** What a test requires of a listed object: it can only hold for one that has one of these values in the field. */
interface Demand {
  /** A path such as `spec.rules[*].host`. */
  readonly field: string;
  /** An expression for a list of strings. It reads no loop variable. */
  readonly values: IrExpr;
  readonly match: keyof typeof LOOK_UPS;
}

/**
 * The function for each way to match, and its last argument if it has one. `host` and `wildcards` also find the objects
 * whose wildcard covers a value, or that a wildcard among the values covers.
 */
const LOOK_UPS = {
  equal: ['resource.ListBy'],
  host: ['resource.ListByHost'],
  wildcards: ['resource.ListBy', 'wildcards'],
} as const;

/** Replaces each `resource.List` with a look-up by value, where the loop over its items allows that. */
export function withLookUpsByValue(expr: IrExpr): IrExpr {
  return hasListing(expr) ? narrowed(expr, new Map()) : expr;
}

/** Whether the node is `resource.List(apiVersion, resource, namespace)`. */
function isListing({ kind, name, args }: IrExpr): boolean {
  return kind === 'call' && name === 'resource.List' && args.length === 3;
}

export function hasListing(expr: IrExpr): boolean {
  return isListing(expr) || expr.args.some(hasListing);
}

/** Narrows the listings in an expression. `lists` has the list that each variable of the enclosing loops runs over. */
function narrowed(expr: IrExpr, lists: Known<IrExpr>): IrExpr {
  if (!hasListing(expr)) return expr;
  // Fusing changes how the CEL reads, so it is kept only if it removes all listings.
  const fused = fusedTest(expr);
  if (fused) {
    const result = narrowed(fused, lists);
    if (!hasListing(result)) return result;
  }
  const [item] = expr.arity === 1 ? declaredBy(expr) : [];
  const inner = item ? new Map(lists).set(item.id, arg(expr, 0)) : lists;
  const args = expr.args.map((part, index) => narrowed(part, index === 0 ? lists : inner));

  // Only a loop that tests the items of a listing can be narrowed.
  const items = unnamed(arg(expr, 0));
  const listing = unnamed(arg(items, 0));
  if (!item || expr.name === 'map' || items.kind !== 'select' || !isListing(listing)) return { ...expr, args };
  // The result of `all` depends only on the items that fail its test.
  const test = expr.name === 'all' ? not(arg(expr, 2)) : arg(expr, 2);
  const demand = demandOf(test, new Map([[item.id, '']]), lists);
  if (!demand) return { ...expr, args };
  const [lookUp, ...options] = LOOK_UPS[demand.match];
  const found = call(lookUp, listing.type, ...listing.args, demand.field, demand.values, ...options);
  const name = String(arg(listing, 1).value).replaceAll('-', '_');
  return { ...expr, args: args.with(0, named(name, select(found, 'items', items.type))) };
}

/**
 * Rewrites a test of a list that is computed from a listing, such as `host in items.map(…)`, as a loop over the listed
 * objects themselves. Returns `undefined` for any other expression.
 */
function fusedTest(expr: IrExpr): IrExpr | undefined {
  const isSearch = expr.kind === 'loop' && expr.arity === 1 && expr.type.kind === 'bool';
  const list = arg(expr, isSearch ? 0 : 1);
  if (!(isSearch || isOperator(expr, 'in')) || !isStep(unnamed(list)) || !hasListing(list)) return undefined;
  if (!isSearch) return some(pipeline(list), (item) => buildComparison(item, '==', arg(expr, 0)));
  const quantifier = expr.name === 'all' ? every : some;
  return quantifier(pipeline(list), (item) => replacePart(arg(expr, 2), arg(expr, 1), item));
}

/** Whether the node is a loop with one variable, or `flatten`: a step that `some` can fuse. */
function isStep({ kind, name, arity }: IrExpr): boolean {
  return (kind === 'loop' && arity === 1) || (kind === 'method' && name === 'flatten');
}

/** Removes the `named` wrappers from the steps that compute a list. They would keep `some` from fusing the steps. */
function pipeline(given: IrExpr): IrExpr {
  const list = unnamed(given);
  return isStep(list) ? { ...list, args: list.args.with(0, pipeline(arg(list, 0))) } : list;
}

/** Removes an `.orValue([])`, which adds no items to a list. */
function withoutDefault(list: IrExpr): IrExpr {
  return list.kind === 'method' && list.name === 'orValue' && same(arg(list, 1), EMPTY_LIST) ? arg(list, 0) : list;
}

/**
 * Returns the path in the listed object that an expression reads, such as `.spec.rules[*].host`, or `undefined` for
 * any other expression. `fields` has the path of each loop variable, which is empty for the object itself.
 */
function fieldRead(expr: IrExpr, fields: Known<string>): string | undefined {
  if (expr.id) return fields.get(expr.id);
  const key = expr.kind === 'select' || expr.kind === 'optional' ? stringLiteralOf(arg(expr, 1)) : undefined;
  const parent = key === undefined || /["\\]/.test(key) ? undefined : fieldRead(arg(expr, 0), fields);
  if (parent === undefined) return undefined;
  return /^[A-Za-z]\w*$/.test(key ?? '') ? `${parent}.${key}` : `${parent}["${key}"]`;
}

/** Returns the two values that a term compares, and how: for equality, or with one or each of them as a glob. */
function comparisonIn(term: IrExpr): readonly [IrExpr, IrExpr, Demand['match']] | undefined {
  if (isOperator(term, '==')) return [arg(term, 0), arg(term, 1), 'equal'];
  const [text, pattern] = comparedByLike(termsOf(term, '||')[0] ?? term) ?? [];
  if (!text || !pattern) return undefined;
  const isCompared = same(term, like(text, pattern)) || same(term, or(like(text, pattern), like(pattern, text)));
  if (!isCompared) return undefined;
  return [text, pattern, text.type.isHost && pattern.type.isHost ? 'host' : 'wildcards'];
}

/**
 * Finds the first term of a test that compares a field of the listed object with a string from the request. `fields` is
 * as in `fieldRead`, and `lists` as in `narrowed`.
 *
 * `before` has the terms of the enclosing tests that read no loop variable. The value moves out of the loop, so it
 * takes along such terms, which may guard it.
 */
function demandOf(
  test: IrExpr,
  fields: Known<string>,
  lists: Known<IrExpr>,
  before: IrExpr = TRUE,
): Demand | undefined {
  const terms = termsOf(test, '&&');
  const guard = and(before, ...terms.filter((term) => isClosed(term) && !hasListing(term)));

  const demand = (field: string | undefined, value: IrExpr, match: Demand['match'] = 'equal'): Demand | undefined => {
    const isText = value.type.kind === 'string' && !value.type.isNullable;
    // A look-up by namespace would return all objects of that namespace, which can still be too many.
    if (!field?.startsWith('.') || field === '.metadata.namespace' || !isText) return undefined;
    const values = allValues(value, lists) ?? computedValue(value, guard);
    return values && { field: field.slice(1), values, match };
  };
  const demandOfTerm = (term: IrExpr): Demand | undefined => {
    const [first, second, match] = comparisonIn(term) ?? [];
    if (first && second)
      return demand(fieldRead(first, fields), second, match) ?? demand(fieldRead(second, fields), first, match);

    // `value in <list of the object>`
    if (isOperator(term, 'in')) {
      const searched = arg(term, 1);
      const path = fieldRead(withoutDefault(searched), fields);
      return path !== undefined && searched.type.kind === 'list' ? demand(`${path}[*]`, arg(term, 0)) : undefined;
    }

    // `<list of the object>.exists(item, …)`
    const range = arg(term, 0);
    const path = fieldRead(withoutDefault(range), fields);
    const isSearch = term.kind === 'loop' && term.name === 'exists' && term.arity === 1 && range.type.kind === 'list';
    if (path === undefined || !isSearch) return undefined;
    return demandOf(arg(term, 2), new Map(fields).set(arg(term, 1).id, `${path}[*]`), lists, guard);
  };
  return terms.map(demandOfTerm).find(Boolean);
}

/**
 * Builds `guard ? [value] : []` for a value that is computed from the request alone. Returns `undefined` for any other,
 * also for a constant: one such as a phase can be that of most objects.
 */
function computedValue(value: IrExpr, guard: IrExpr): IrExpr | undefined {
  return value.kind !== 'literal' && isClosed(value) && !hasListing(value)
    ? choose(guard, listOf([value]), EMPTY_LIST)
    : undefined;
}

/** Drops the outer filters of a list while it depends on a listing. The result has at least the same items. */
function unfiltered(list: IrExpr): IrExpr {
  const inner = unnamed(list);
  return hasListing(list) && inner.kind === 'loop' && inner.name === 'filter' ? unfiltered(arg(inner, 0)) : list;
}

/**
 * Builds the list of all values that a field of the request takes in the enclosing loops, so that one look-up serves
 * them all. For `rule.host` in a loop over `rules`, that is `rules.filter(rule, has(rule.host)).map(rule, rule.host)`.
 * Returns `undefined` if the value is not such a field.
 */
function allValues(given: IrExpr, lists: Known<IrExpr>): IrExpr | undefined {
  // Write the path with plain selections, and collect the `has` that each needs.
  const guards: IrExpr[] = [];
  const plainPath = (expr: IrExpr): IrExpr => {
    if (expr.kind !== 'select' && expr.kind !== 'optional') return expr;
    const parent = plainPath(unnamed(arg(expr, 0)));
    if (!expr.type.isRequired) guards.push(node('has', '', [parent, arg(expr, 1)], BOOL));
    return select(parent, arg(expr, 1), expr.type);
  };
  const value = plainPath(withoutDefault(unnamed(given)));

  // Find where the path begins. All of its keys must be constant.
  let root = value;
  for (; root.kind === 'select'; root = arg(root, 0)) if (stringLiteralOf(arg(root, 1)) === undefined) return undefined;
  const isPresent = and(...guards);

  // A policy that matches DELETE chooses between `object` and `oldObject`.
  const objects = isOperator(root, '?') ? root.args.slice(1) : [root];
  if (objects.every(({ kind }) => kind === 'name')) return choose(isPresent, listOf([value]), EMPTY_LIST);

  // Otherwise it must begin at a loop variable. The list of that loop can in turn be a field of an outer loop's item.
  const over = root.id && unfiltered(lists.get(root.id) ?? EMPTY_LIST);
  if (!over || !lists.has(root.id) || over.type.kind !== 'list' || hasListing(over)) return undefined;
  const nested = isClosed(over) ? undefined : allValues(over, lists);
  const items = nested ? flattenLists(nested) : over;
  if (!isClosed(items)) return undefined;

  const present = mentions(isPresent, root) ? loop('filter', items, [root], [isPresent], items.type) : items;
  return same(value, root) ? present : loop('map', present, [root], [value], listType(value.type));
}

/**
 * Narrows a look-up of all objects to one by value. A uniqueness rule goes through every object of a resource to find those that share a
 * value with the request, and in a large cluster that exceeds the cost limit of CEL. `resource.ListBy` returns only those objects.
 */

import {
  arg,
  call,
  constant,
  declaredBy,
  EMPTY,
  isClosed,
  isOperator,
  listOf,
  mentions,
  named,
  node,
  same,
  select,
  TRUE,
  unnamed,
} from './expr.ts';
import { and, choose, compare, not, or, substitute, termsOf } from './logic.ts';
import { every, flattened, loop, some } from './loops.ts';
import { comparedByLike, like } from './strings.ts';
import { BOOL, type Expr, listType } from './types.ts';

/** Loop variables, each with something that is known of it. */
type Known<Fact> = ReadonlyMap<symbol | undefined, Fact>;

/** A test that only holds for objects with one of these values in the field. */
interface Demand {
  readonly field: string;
  readonly values: Expr;
  readonly match: keyof typeof LOOK_UPS;
}

/** The function, and its option. The last two also find the objects whose wildcard covers a value, or that a wildcard among the values covers. */
const LOOK_UPS = {
  equal: ['resource.ListBy'],
  host: ['resource.ListByHost'],
  wildcards: ['resource.ListBy', 'wildcards'],
} as const;

export function withLookUpsByValue(expr: Expr): Expr {
  return hasListing(expr) ? narrowed(expr, new Map()) : expr;
}

function isListing({ kind, name, args }: Expr): boolean {
  return kind === 'call' && name === 'resource.List' && args.length === 3;
}

export function hasListing(expr: Expr): boolean {
  return isListing(expr) || expr.args.some(hasListing);
}

/** `lists`: what each variable of the loops around it runs over. */
function narrowed(expr: Expr, lists: Known<Expr>): Expr {
  if (!hasListing(expr)) return expr;
  const fused = fusedTest(expr);
  if (fused) {
    const result = narrowed(fused, lists);
    if (!hasListing(result)) return result;
  }
  const [item] = expr.arity === 1 ? declaredBy(expr) : [];
  const inner = item ? new Map(lists).set(item.id, arg(expr, 0)) : lists;
  const args = expr.args.map((part, index) => narrowed(part, index === 0 ? lists : inner));
  const items = unnamed(arg(expr, 0));
  const listing = unnamed(arg(items, 0));
  if (!item || expr.name === 'map' || items.kind !== 'select' || !isListing(listing)) return { ...expr, args };
  const test = expr.name === 'all' ? not(arg(expr, 2)) : arg(expr, 2);
  const demand = demandOf(test, new Map([[item.id, '']]), lists);
  if (!demand) return { ...expr, args };
  const [lookUp, ...options] = LOOK_UPS[demand.match];
  const found = call(lookUp, listing.type, ...listing.args, demand.field, demand.values, ...options);
  const name = String(arg(listing, 1).value).replaceAll('-', '_');
  return { ...expr, args: args.with(0, named(name, select(found, 'items', items.type))) };
}

/** A test of a list that is computed from a listing, such as `host in items.map(…)`, as a loop over the listed objects themselves. */
function fusedTest(expr: Expr): Expr | undefined {
  const isSearch = expr.kind === 'loop' && expr.arity === 1 && expr.type.kind === 'bool';
  const list = arg(expr, isSearch ? 0 : 1);
  if (!(isSearch || isOperator(expr, 'in')) || !isStep(unnamed(list)) || !hasListing(list)) return undefined;
  if (!isSearch) return some(pipeline(list), (item) => compare(item, '==', arg(expr, 0)));
  const quantifier = expr.name === 'all' ? every : some;
  return quantifier(pipeline(list), (item) => substitute(arg(expr, 2), arg(expr, 1), item));
}

function isStep({ kind, name, arity }: Expr): boolean {
  return (kind === 'loop' && arity === 1) || (kind === 'method' && name === 'flatten');
}

/** The list without the names of its steps, which would keep `some` from fusing them. */
function pipeline(given: Expr): Expr {
  const list = unnamed(given);
  return isStep(list) ? { ...list, args: list.args.with(0, pipeline(arg(list, 0))) } : list;
}

/** `a.?b.orValue([])` has the items of `a.b`. */
function withoutDefault(list: Expr): Expr {
  return list.kind === 'method' && list.name === 'orValue' && same(arg(list, 1), EMPTY) ? arg(list, 0) : list;
}

/** The field of the listed object that an expression reads, such as `.spec.rules[*].host`. */
function fieldRead(expr: Expr, fields: Known<string>): string | undefined {
  if (expr.id) return fields.get(expr.id);
  const key = expr.kind === 'select' || expr.kind === 'optional' ? constant(arg(expr, 1)) : undefined;
  const parent = key === undefined || /["\\]/.test(key) ? undefined : fieldRead(arg(expr, 0), fields);
  if (parent === undefined) return undefined;
  return /^[A-Za-z]\w*$/.test(key ?? '') ? `${parent}.${key}` : `${parent}["${key}"]`;
}

/** The two values that the term compares: for equality, or with one or each of them as a pattern. */
function comparisonIn(term: Expr): readonly [Expr, Expr, Demand['match']] | undefined {
  if (isOperator(term, '==')) return [arg(term, 0), arg(term, 1), 'equal'];
  const [text, pattern] = comparedByLike(termsOf(term, '||')[0] ?? term) ?? [];
  if (!text || !pattern) return undefined;
  const isCompared = same(term, like(text, pattern)) || same(term, or(like(text, pattern), like(pattern, text)));
  return isCompared ? [text, pattern, text.type.isHost && pattern.type.isHost ? 'host' : 'wildcards'] : undefined;
}

/** `before`: the terms of the tests around this one that read no loop variable. They may guard the value. */
function demandOf(test: Expr, fields: Known<string>, lists: Known<Expr>, before: Expr = TRUE): Demand | undefined {
  const terms = termsOf(test, '&&');
  const guard = and(before, ...terms.filter((term) => isClosed(term) && !hasListing(term)));
  const demand = (field: string | undefined, value: Expr, match: Demand['match'] = 'equal'): Demand | undefined => {
    const isText = value.type.kind === 'string' && !value.type.isNullable;
    // A look-up by namespace would return all objects of that namespace, which can still be too many.
    if (!field?.startsWith('.') || field === '.metadata.namespace' || !isText) return undefined;
    const values = allValues(value, lists) ?? computedValue(value, guard);
    return values && { field: field.slice(1), values, match };
  };
  const inTerm = (term: Expr): Demand | undefined => {
    const [first, second, match] = comparisonIn(term) ?? [];
    if (first && second)
      return demand(fieldRead(first, fields), second, match) ?? demand(fieldRead(second, fields), first, match);
    const [a, b] = [arg(term, 0), arg(term, 1)];
    const list = fieldRead(withoutDefault(isOperator(term, 'in') ? b : a), fields);
    if (list === undefined) return undefined;
    if (isOperator(term, 'in')) return b.type.kind === 'list' ? demand(`${list}[*]`, a) : undefined;
    const isSearch = term.kind === 'loop' && term.name === 'exists' && term.arity === 1 && a.type.kind === 'list';
    return isSearch ? demandOf(arg(term, 2), new Map(fields).set(b.id, `${list}[*]`), lists, guard) : undefined;
  };
  return terms.map(inTerm).find(Boolean);
}

/** A value that is computed from the request alone. A constant, such as a phase, can be that of most objects. */
function computedValue(value: Expr, guard: Expr): Expr | undefined {
  return value.kind !== 'literal' && isClosed(value) && !hasListing(value)
    ? choose(guard, listOf([value]), EMPTY)
    : undefined;
}

/** A list with at least these items that needs no look-up, if filters are all that do. */
function unfiltered(list: Expr): Expr {
  const inner = unnamed(list);
  return hasListing(list) && inner.kind === 'loop' && inner.name === 'filter' ? unfiltered(arg(inner, 0)) : list;
}

/** All values that a field of the request takes in the turns of the loops around it, so that one look-up serves them all. */
function allValues(given: Expr, lists: Known<Expr>): Expr | undefined {
  const guards: Expr[] = [];
  const plain = (expr: Expr): Expr => {
    if (expr.kind !== 'select' && expr.kind !== 'optional') return expr;
    const parent = plain(unnamed(arg(expr, 0)));
    if (!expr.type.isRequired) guards.push(node('has', '', [parent, arg(expr, 1)], BOOL));
    return select(parent, arg(expr, 1), expr.type);
  };
  const value = plain(withoutDefault(unnamed(given)));
  let root = value;
  for (; root.kind === 'select'; root = arg(root, 0)) if (constant(arg(root, 1)) === undefined) return undefined;
  const isThere = and(...guards);
  // A policy that matches DELETE chooses between `object` and `oldObject`.
  const objects = isOperator(root, '?') ? root.args.slice(1) : [root];
  if (objects.every(({ kind }) => kind === 'name')) return choose(isThere, listOf([value]), EMPTY);
  const over = root.id && unfiltered(lists.get(root.id) ?? EMPTY);
  if (!over || !lists.has(root.id) || over.type.kind !== 'list' || hasListing(over)) return undefined;
  const nested = isClosed(over) ? undefined : allValues(over, lists);
  const items = nested ? flattened(nested) : over;
  if (!isClosed(items)) return undefined;
  const present = mentions(isThere, root) ? loop('filter', items, [root], [isThere], items.type) : items;
  return same(value, root) ? present : loop('map', present, [root], [value], listType(value.type));
}

/**
 * Builds the loops of the IR (expr.ts), which are printed as CEL's macros. A `Body` is called at once, with the loop's
 * variable, and returns the expression for one item.
 */

import { refuse } from '../input.ts';
import {
  arg,
  EMPTY_LIST,
  isOperator,
  itemsOf,
  local,
  mentions,
  method,
  node,
  same,
  select,
  stringLiteralOf,
  typed,
} from './expr.ts';
import { and, choose, isIn, not, or, rebuild, replacePart } from './logic.ts';
import { BOOL, DYN, type IrExpr, listType, PLAIN, type Type } from './types.ts';

type Body = (item: IrExpr) => IrExpr;

/** Names that a loop variable must not get, because they mean something else in CEL or in a policy. */
const RESERVED =
  /^(?:object|param|request|variable|namespace|type|list|map|string|int|bool|var|function|import|package|loop|const)$/;

/** Builds a new variable for the items of a list, or for the keys of a map. */
export function itemVariable(list: IrExpr): IrExpr {
  return list.type.kind === 'map' ? local('key', PLAIN) : local(itemName(list), list.type.item ?? DYN);
}

/**
 * Proposes a name for an item: the singular of the last word of the list's field or variable, such as `container` for
 * `initContainers`, or else `item`.
 */
function itemName(list: IrExpr): string {
  const isField = list.kind === 'select' || list.kind === 'optional';
  if (!isField && list.kind !== 'named') {
    // A list that is derived from another, as by `filter`, has the same items. That does not hold for `map`.
    const [source] = list.args;
    return source && list.name !== 'map' ? itemName(source) : 'item';
  }

  const [word = ''] = /[A-Z]?[a-z]{3,}s$/.exec(stringLiteralOf(arg(list, 1)) ?? list.name) ?? [];
  const name = word
    .toLowerCase()
    .replace(/ies$/, 'y')
    .replace(/(?<=ss|x)es$|(?<!s)s$/, '');

  return name === '' || RESERVED.test(name) ? 'item' : name;
}

/** Builds the macro `list.<name>(variables…, bodies…)`, whose result has this type, and folds it. */
export function loop(
  name: string,
  list: IrExpr,
  variables: readonly IrExpr[],
  bodies: readonly IrExpr[],
  type: Type,
): IrExpr {
  const made = { ...node('loop', name, [list, ...variables, ...bodies], type), arity: variables.length };
  return rebuild(made, made.args);
}

/**
 * Builds `list.exists(item, body)`. `body` can be called more than once, or never.
 *
 * The test is fused with the loops that compute the list, so that the list is not built: over `l.filter(x, x.on)` it is
 * `l.exists(x, x.on && body)`. A body `item == value` gives `value in list`.
 */
export function some(list: IrExpr, body: Body): IrExpr {
  const items = itemsOf(list);
  if (items && items.length < 2) return or(...items.map(body));
  if (isOperator(list, '?')) return choose(arg(list, 0), some(arg(list, 1), body), some(arg(list, 2), body));
  if (list.kind === 'method' && list.name === 'flatten') return some(arg(list, 0), (inner) => some(inner, body));

  if (list.kind === 'loop' && list.arity === 1) {
    return some(arg(list, 0), (item) => {
      const inner = replacePart(arg(list, 2), arg(list, 1), item);
      const type = list.type.item ?? DYN;
      return list.name === 'filter' ? and(inner, body(typed(item, type))) : body(typed(inner, type));
    });
  }

  const item = itemVariable(list);
  const test = body(item);
  if (isOperator(test, '==') && same(arg(test, 0), item) && !mentions(arg(test, 1), item))
    return isIn(arg(test, 1), list);
  return loop('exists', list, [item], [test], BOOL);
}

/** Builds `list.all(item, body)`, fused as in `some`. */
export function every(list: IrExpr, body: Body): IrExpr {
  return not(some(list, (item) => not(body(item))));
}

/** Builds `list.filter(item, body)`. */
export function filtered(list: IrExpr, body: Body): IrExpr {
  const item = itemVariable(list);
  const test = body(item);
  if (test.value === true || same(list, EMPTY_LIST)) return list;
  return loop('filter', list, [item], [test], listType(item.type));
}

/** Builds `list.map(item, body)`. For a map, the body gets the keys. */
export function mapped(list: IrExpr, body: Body): IrExpr {
  const item = itemVariable(list);
  const result = body(item);
  if (same(list, EMPTY_LIST) || (same(result, item) && list.type.kind !== 'map'))
    return typed(list, listType(result.type));
  return loop('map', list, [item], [result], listType(result.type));
}

/**
 * Makes a list fit for `slice` and `reverse`, by copying it with `.map(x, x)` if it can be a field that holds objects.
 * From Kubernetes 1.38 on, reading an item of their result fails for such a field of a built-in kind.
 */
export function sliceable(list: IrExpr): IrExpr {
  const item = itemVariable(list);
  const canHoldObjects = item.type.kind === 'map' || item.type.kind === 'dyn';
  if (!canHoldObjects || list.kind === 'loop' || itemsOf(list)) return list;
  return loop('map', list, [item], [item], list.type);
}

export function flattenLists(lists: IrExpr): IrExpr {
  return same(lists, EMPTY_LIST) ? EMPTY_LIST : method(lists, 'flatten', listType(lists.type.item?.item ?? DYN));
}

export function keysOfMap(map: IrExpr): IrExpr {
  return mapped(typed(map, { kind: 'map' }), (key) => key);
}

/** Builds the list of a map's values. Refuses a virtual object that cannot list them. */
export function valuesOfMap(map: IrExpr): IrExpr {
  if (map.type.kind === 'virtual') return map.type.values?.(map) ?? refuse('this variable can only be read by field');
  return mapped(typed(map, { kind: 'map' }), (key) => select(map, key));
}

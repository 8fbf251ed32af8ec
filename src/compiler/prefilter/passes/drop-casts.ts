/**
 * Removes the calls of `dyn` that change no type. Each gives cel-go's checker one more type variable, which it copies
 * for every later operator (cost/compile-time.ts). Those at the start of a condition cost most.
 *
 * The translation adds `dyn(…)` wherever the checker might reject or misjudge a static type. This is the last pass
 * (index.ts), and runs after the cost was bounded. So it may remove a call only if the static types, and with them the
 * overloads, stay the same.
 */
import { CASE } from '../names.ts';
import { arg, isCall, type Node, node } from '../tree/node.ts';

/** The names whose static type is `dyn`. */
type Dynamic = ReadonlySet<string>;

/**
 * Removes the needless calls of `dyn` from a whole match condition. `dyn(object.?a.orValue(dyn([])))` becomes
 * `object.?a.orValue([])`. No overload changes, so no cost grows.
 */
export function dropCasts(tree: Node): Node {
  return withoutCasts(tree, new Set(['object', 'oldObject']));
}

/** Does the work of `dropCasts`, for a tree in which the names in `dynamic` have the type `dyn`. */
function withoutCasts(tree: Node, dynamic: Dynamic): Node {
  if (tree.kind === 'const' || !tree.text.includes('dyn(')) return tree;
  if (isCall(tree, 'dyn') && isDynamic(arg(tree), dynamic)) return withoutCasts(arg(tree), dynamic);

  const inside = tree.kind === 'loop' ? insideOfLoop(tree, dynamic) : dynamic;
  const args = tree.args.map((part, index) => {
    const isNeedless = isCall(part, 'dyn') && takesAnyType(tree, index, dynamic);
    return withoutCasts(isNeedless ? arg(part) : part, index === 0 ? dynamic : inside);
  });
  return node({ ...tree, args });
}

/**
 * Whether an argument needs no `dyn` whatever its type is. That holds for the fallback of `orValue` on a dynamic field,
 * and for `c` in `dyn(c) in [1, 2]`.
 *
 * `c` is the number of the request's operation and resource (`CASE` in ../names.ts). It is always an int, and is looked
 * for only in lists of ints, so the checker accepts `c in [1, 2]` as it is.
 */
function takesAnyType(parent: Node, index: number, dynamic: Dynamic): boolean {
  if (isCall(parent, '@in')) return index === 0 && arg(arg(parent)).text === CASE.text;
  return index === 1 && isOrValue(parent) && isDynamic(parent, dynamic);
}

/**
 * Returns the dynamic names in a loop's body. Its variables hide outer names, and are dynamic if its range, or the
 * value that it binds, is.
 */
function insideOfLoop(loop: Node, outside: Dynamic): Dynamic {
  const range = arg(loop);
  // Match conditions have no `let`, so a loop over a list of one item stands in: `[value].exists(name, body)`
  // (`binding` in ../tree/node.ts). The variable then has the type of that item.
  const isBinding = range.kind === 'list' && range.args.length === 1;
  const { variables = [] } = loop;

  const stillVisible = [...outside].filter((name) => !variables.includes(name));
  return new Set(isDynamic(isBinding ? arg(range) : range, outside) ? [...stillVisible, ...variables] : stillVisible);
}

/** Whether a value surely has the static type `dyn`. */
function isDynamic(value: Node, dynamic: Dynamic): boolean {
  if (value.kind === 'ident') return dynamic.has(value.name);
  if (value.kind === 'select') return isDynamic(arg(value), dynamic);
  if (isOrValue(value)) return isOptionalField(arg(value), dynamic);
  if (isCall(value, '_+_') || isCall(value, '_?_:_'))
    return value.args.slice(-2).every((part) => isDynamic(part, dynamic));
  return isCall(value, 'dyn');
}

const isOrValue = ({ kind, name }: Node): boolean => kind === 'method' && name === 'orValue';

/** Whether a path has the type `optional(dyn)`, as `object.?a.b` does. */
function isOptionalField(path: Node, dynamic: Dynamic): boolean {
  if (isCall(path, '_?._')) return isDynamic(arg(path), dynamic) || isOptionalField(arg(path), dynamic);
  return path.kind === 'select' && isOptionalField(arg(path), dynamic);
}

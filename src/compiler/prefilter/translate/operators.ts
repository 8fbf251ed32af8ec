/**
 * Translates the operators and functions that work on symbolic values directly, such as `size`, `==`, `in` and `+`.
 *
 * translate.ts calls these with translated operands: each is a symbolic value, with the condition `ok` under which it
 * has no error (values.ts). A result must have the same value and the same errors as CEL gives in the cluster's
 * version. Where that cannot be written, the code throws `Inexpressible` or uses an `unknown` node, and the binding is
 * not filtered.
 *
 * A *choice* is the symbolic form of `test ? yes : no`. A symbolic list consists of *segments*, each with the loops and
 * conditions that produce its items. `materialized` writes such a value as CEL, and `sure` wraps one that cannot fail.
 *
 * Nothing here may rely on the value of an operand where its `ok` is false. `guarded(test, result)` makes a result fail
 * unless `test` holds, `condition(ok, node)` builds a bool, and `apply` calls a function for each side of a choice.
 * `SYMBOLIC_NONE` is the value of an operand that always fails. Operators have the names of CEL's syntax tree, such as `_==_`.
 */
import { compare, equal, sizeOf } from '#engine/cel/runtime.ts';
import { unbounded } from '#engine/values';
import { listShape, PLAIN_SHAPE, scalarShape, unionOfShapes } from '../shapes.ts';
import { and, not, or } from '../tree/logic.ts';
import { call, constant, dyn, FALSE, isCall, loop, method, type Node, readsVariable, TRUE } from '../tree/node.ts';
import { hasValue, optionalIndex } from './access.ts';
import { every, hasNoItems, hasSizeZero, isOfType, listSegmentsOf, some, within } from './lists.ts';
import { isJson, materialized } from './materialize.ts';
import {
  ALWAYS_FAILS,
  apply,
  asCondition,
  branch,
  type ComputedValue,
  computedValue,
  guarded,
  Inexpressible,
  knownValueOf,
  type ListSegment,
  negation,
  SYMBOLIC_NONE,
  type Symbolic,
  sure,
  symbolicBool,
  symbolicConstant,
  type Translated,
} from './values.ts';

/**
 * Applies an operation that fails if any of its operands does.
 *
 * A choice moves outside of the operation if that makes all operands constant on one side: `f(x.?a.orValue(1))` becomes
 * `has(x.a) ? f(x.a) : f(1)`, and `f(1)` is then folded.
 */
export function strict(
  operands: readonly Translated[],
  operation: (values: readonly Symbolic[]) => Translated,
): Translated {
  const ok = and(...operands.map((operand) => operand.ok));
  const values = operands.map(({ value }) => value);
  if (values.some(({ kind }) => kind === 'none')) return { ok, value: SYMBOLIC_NONE };

  // Only the first operand that is not constant can give the test. Other choices with the same test split with it.
  const firstVariable = values.find((value) => knownValueOf(value) === undefined);
  const test = firstVariable?.kind === 'choice' ? firstVariable.test : FALSE;
  const side = (name: 'yes' | 'no'): readonly Symbolic[] =>
    values.map((operand) => {
      const hasSameTest = operand.kind === 'choice' && operand.test.text === test.text;
      return hasSameTest ? operand[name] : operand;
    });
  const yes = side('yes');
  const no = side('no');

  const areConstant = (list: readonly Symbolic[]): boolean => list.every((value) => knownValueOf(value) !== undefined);
  if (!firstVariable || !(areConstant(yes) || areConstant(no))) return guarded(ok, operation(values));
  return guarded(ok, branch(test, strict(yes.map(sure), operation), strict(no.map(sure), operation)));
}

/** Like `strict`, for two operands. */
function binary(left: Translated, right: Translated, operation: (a: Symbolic, b: Symbolic) => Translated): Translated {
  return strict([left, right], ([a = SYMBOLIC_NONE, b = SYMBOLIC_NONE]) => operation(a, b));
}

/** Translates `size(of)`, which fails for anything but a list, a map or a string. */
export function size(of: Translated): Translated {
  return apply(of, (value) => {
    const count = value.kind === 'list' ? itemCount(value.segments) : sizeNode(value);
    return guarded(
      isOfType(value, 'list', 'map', 'string'),
      sure(computedValue(count, { ...scalarShape('int'), isSmall: true })),
    );
  });
}

/** Builds the CEL `size(value)`, or the number itself for a constant. */
function sizeNode(value: Symbolic): Node {
  const { node } = materialized(value);
  return node.kind === 'const' ? constant(sizeOf(node.value)) : call('size', node);
}

/**
 * Builds the CEL that counts a list's items without computing them: each item is replaced by 0. Nested loops, as from
 * `flatten`, are summed, in the form `outer.map(x, <count of the inner list>).sum()`.
 */
function itemCount(segments: readonly ListSegment[]): Node {
  const flatSegments = segments
    .filter(({ steps }) => loopDepth(steps) < 2)
    .map(({ steps }) => ({ steps, item: symbolicConstant(0) }));
  const nestedCounts = segments.filter(({ steps }) => loopDepth(steps) >= 2).map(({ steps }) => nestedCount(steps));

  const flatCount = sizeNode({ kind: 'list', segments: flatSegments });
  return nestedCounts.reduce((sum, count) => call('_+_', sum, count), flatCount);
}

/** Builds the CEL that counts the items of one segment, from its outermost step inwards. */
function nestedCount(steps: ListSegment['steps']): Node {
  const [outer, ...innerSteps] = steps;
  if (!outer || loopDepth(steps) < 2) return itemCount([{ steps, item: SYMBOLIC_NONE }]);

  if ('guard' in outer) return call('_?_:_', outer.guard, nestedCount(innerSteps), constant(0));
  return method('sum', loop('map', outer.range, [outer.variable], nestedCount(innerSteps)));
}

/** Counts the loops among the steps of a segment. The other steps are guards. */
function loopDepth(steps: ListSegment['steps']): number {
  return steps.filter((step) => 'range' in step).length;
}

/** Translates `size(of) == 0` without counting, so that a filtered list need not be built. */
export function emptiness(of: Translated): Translated {
  if (of.value.kind === 'none') return of;
  const ok = and(of.ok, isOfType(of.value, 'list', 'map', 'string'));
  return { ...symbolicBool(ok, hasNoItems(of.value)), isTrue: hasSizeZero(of) };
}

/** For each operator, the results of `compare` for which it is true. */
const TRUE_FOR_ORDERS: Readonly<Record<string, readonly number[]>> = {
  '_<_': [-1],
  '_<=_': [-1, 0],
  '_>_': [1],
  '_>=_': [0, 1],
};
/** The groups of types whose values can be ordered against each other. */
const ORDERABLE_TYPES = [
  ['int', 'double'],
  ['string'],
  ['bool'],
  ['google.protobuf.Duration'],
  ['google.protobuf.Timestamp'],
];

/**
 * Translates `==`, `!=`, `<`, `<=`, `>` and `>=`.
 *
 * `mayDiffer` is the condition that comparing a list or map with another type gives false, and not an error.
 * translate.ts passes `TRUE` before Kubernetes 1.37, and an `unknown` node from then on. That node drops out where the
 * operands' types make `areComparable` true.
 */
export function comparison(operator: string, left: Translated, right: Translated, mayDiffer: Node): Translated {
  if (operator === '_==_' || operator === '_!=_') {
    const isEqual = binary(left, right, (a, b) => equality(a, b, mayDiffer));
    return operator === '_==_' ? isEqual : negation(asCondition(isEqual));
  }

  return binary(left, right, (a, b) => ordering(operator, materialized(a), materialized(b)));
}

/** Translates `<`, `<=`, `>` or `>=` for two values without errors. It fails unless their types can be ordered. */
function ordering(operator: string, a: ComputedValue, b: ComputedValue): Translated {
  const ok = or(...ORDERABLE_TYPES.map((types) => and(isOfType(a, ...types), isOfType(b, ...types))));

  // One form for a size, so that the simplifier sees that `size(a) <= 1` is the opposite of `size(a) > 1`.
  if (operator === '_<=_' && isCall(a.node, 'size') && Number.isInteger(b.node.value))
    return symbolicBool(ok, not(call('_>_', a.node, b.node)));

  // Only a constant node has a `value`. Two constants are compared now.
  if (a.node.value === undefined || b.node.value === undefined) return symbolicBool(ok, call(operator, a.node, b.node));
  const order = Math.sign(Number(compare(a.node.value, b.node.value, unbounded())));
  return symbolicBool(ok, constant(TRUE_FOR_ORDERS[operator]?.includes(order) ?? false));
}

/** Translates `left == right` for two values without errors. `mayDiffer` is as in `comparison`. */
function equality(left: Symbolic, right: Symbolic, mayDiffer: Node): Translated {
  // Two optionals are equal if both are empty, or if both hold equal values.
  if (left.kind === 'optional' && right.kind === 'optional') {
    const ifPresent = branch(
      right.isPresent,
      comparison('_==_', sure(left.value), sure(right.value), mayDiffer),
      sure(symbolicConstant(false)),
    );
    return branch(left.isPresent, ifPresent, symbolicBool(TRUE, not(right.isPresent)));
  }
  if (left.kind === 'list' && right.kind === 'computed' && right.node.text === '[]') return emptiness(sure(left));

  const a = materialized(left);
  const b = materialized(right);
  // The types that each side can have, such as `string` or `list,map`.
  const types = a.shape.types.join();
  const otherTypes = b.shape.types.join();
  if (a.node.value !== undefined && b.node.value !== undefined)
    return sure(symbolicConstant(equal(a.node.value, b.node.value, unbounded()) === true));
  if (types !== otherTypes && !(isJson(a.shape) && isJson(b.shape)))
    throw new Inexpressible('it compares different types');

  // `a == null` is a test of the type, and `a == true` is `a`. Neither can fail.
  if (b.node.value === null) return symbolicBool(TRUE, isOfType(a, 'null_type'));
  if (types === 'bool' && typeof b.node.value === 'boolean')
    return symbolicBool(TRUE, b.node.value ? a.node : not(a.node));

  // The checker accepts `a == b` without `dyn` if both have one and the same scalar type.
  const isTyped = types === otherTypes && !/,|list|map|type/.test(types);
  const comparable = areComparable(a, b);
  return symbolicBool(or(comparable, mayDiffer), and(comparable, call('_==_', isTyped ? a.node : dyn(a.node), b.node)));
}

/**
 * Builds the condition that `a == b` does not fail.
 *
 * k8s 1.37: a list or map of a built-in object is only comparable with a value of its own type, or with null. The
 * filter of an older cluster has this guard too, so that it does not fail between an upgrade and the next sync.
 */
function areComparable(a: ComputedValue, b: ComputedValue): Node {
  if (a.shape.isPlain) return TRUE;

  // If each side can be a list or a map, comparing their types is shorter than a test for each case.
  if ([a, b].every(({ shape }) => shape.types.includes('list') && shape.types.includes('map')))
    return or(call('_==_', call('type', dyn(a.node)), call('type', dyn(b.node))), not(isOfType(a, 'list', 'map')));
  return and(...['list', 'map'].map((type) => or(not(isOfType(a, type)), isOfType(b, type, 'null_type'))));
}

/** Like `strict`, but it never moves a choice outside of the operation. */
const strictKeepingChoices: typeof strict = (operands, operation) => {
  const ok = and(...operands.map((operand) => operand.ok));
  const values = operands.map(({ value }) => value);
  return values.includes(SYMBOLIC_NONE) ? { ok, value: SYMBOLIC_NONE } : guarded(ok, operation(values));
};

/**
 * Whether a collection can be a list that takes a loop to search, as a list of the request does.
 *
 * `strict` would turn `a.?b.orValue('') in list` into `has(a.b) ? a.b in list : '' in list`. For such a list,
 * `'' in list` cannot be folded, so that would only write the search twice.
 */
function needsLoopToSearch(values: Symbolic): boolean {
  return isOfType(values, 'list').value !== false && hasLoop(values);
}

/** Whether it takes a loop to visit the items of a value. */
function hasLoop(value: Symbolic): boolean {
  return listSegmentsOf(value).some(({ steps }) => steps.some((step) => 'range' in step));
}

/**
 * Translates `item in collection`. The result is a test for a key if the collection is not a list, an `in` where the
 * API server has the list, and otherwise a comparison with each item.
 */
export function membership(item: Translated, collection: Translated, mayDiffer: Node): Translated {
  return apply(collection, (values) => {
    const applyToItem = needsLoopToSearch(values) ? strictKeepingChoices : strict;
    return applyToItem([item], ([value = SYMBOLIC_NONE]) => searchCollection(materialized(value), values, mayDiffer));
  });
}

/** Translates `wanted in values` for two values without errors. `mayDiffer` is as in `comparison`. */
function searchCollection(wanted: ComputedValue, values: Symbolic, mayDiffer: Node): Translated {
  if (!isJson(wanted.shape)) throw new Inexpressible('it searches a list for a value of a library');

  const isString = isOfType(wanted, 'string');
  // k8s: a map just lacks a key that is not a string. Since 1.37, that of a built-in object or param fails instead.
  const takesAnyKey = mayDiffer.value === true || (values.kind === 'computed' && values.shape === PLAIN_SHAPE);
  if (isOfType(values, 'list').value === false) {
    const hasKey = hasValue(optionalIndex(sure(values), sure(wanted)));
    const ifNoString = takesAnyKey ? sure(symbolicConstant(false)) : ALWAYS_FAILS;
    return guarded(isOfType(values, 'map'), branch(isString, hasKey, ifNoString));
  }

  // Write a real `in`, unless the comparisons below fold to less: `x in ['a']` to `x == 'a'`, or all to a constant.
  const known = knownValueOf(values);
  const isFolded = Array.isArray(known) && (known.length < 2 || wanted.node.kind === 'const');
  const whole = values.kind === 'computed' ? values : hoistableList(wanted, values);
  if (whole && !isFolded) {
    const isList = isOfType(whole, 'list');
    const ok = or(isList, and(isOfType(whole, 'map'), takesAnyKey ? TRUE : isString));
    const isTyped = wanted.shape.types.join() === 'string' && whole.shape.item().types.join() === 'string';

    // `in` costs 1 on a `dyn` operand of any size (../cost/estimate.ts). So a search for a constant in a field, such as
    // `'admins' in request.userInfo.groups`, needs no size test.
    const isConstantInField = whole.node.kind === 'select' && wanted.node.kind === 'const';
    const isIn = call(
      '@in',
      isTyped ? wanted.node : dyn(wanted.node),
      isConstantInField ? dyn(whole.node) : whole.node,
    );

    return symbolicBool(ok, and(or(isList, isString), isIn));
  }

  return searchByComparing(wanted, values, mayDiffer);
}

/** Translates `wanted in values` as a comparison with each item. It fails if any of the comparisons does. */
function searchByComparing(wanted: ComputedValue, values: Symbolic, mayDiffer: Node): Translated {
  const tested = listSegmentsOf(values).map((segment) => ({
    ...segment,
    test: asCondition(comparison('_==_', sure(wanted), sure(segment.item), mayDiffer)),
  }));
  return symbolicBool(
    every(tested, ({ test }) => test.ok),
    some(tested, ({ test }) => test.isTrue),
  );
}

/**
 * Writes a symbolic list as CEL, if it is searched in each iteration of a loop. `hoist` then builds it once, and `in`
 * costs 1 for each item, where a loop with `==` costs about 10.
 *
 * Returns `undefined` for a single search, which is cheaper than building the list, and for a list that cannot be built
 * before the loop.
 */
function hoistableList(wanted: ComputedValue, values: Symbolic): ComputedValue | undefined {
  // A node is open if it reads the variable of a loop around it.
  if (values.kind !== 'list' || !readsVariable(wanted.node)) return undefined;

  const depths = values.segments.map(({ steps }) => loopDepth(steps));
  const hasPlainItem = ({ item }: ListSegment): boolean => item.kind === 'computed' || item.kind === 'choice';
  if (Math.max(0, ...depths) !== 1 || !values.segments.every(hasPlainItem)) return undefined;

  try {
    const whole = materialized(values);
    return readsVariable(whole.node) || !isJson(whole.shape.item()) ? undefined : whole;
  } catch (error) {
    if (error instanceof Inexpressible) return undefined;
    throw error;
  }
}

/** Translates `left + right` if one side can only be a list or null. Otherwise it returns `undefined`. */
export function translateConcatenation(left: Translated, right: Translated): Translated | undefined {
  const values = [left.value, right.value];
  const hasListOperand = values.some((operand) => isOfType(operand, 'list', 'null_type').value === true);
  if (!hasListOperand || values.includes(SYMBOLIC_NONE)) return undefined;

  const areLists = and(...values.map((operand) => isOfType(operand, 'list')));
  const parts = values.filter((operand) => operand.kind !== 'computed' || operand.node.text !== '[]');
  return guarded(areLists, {
    ok: and(left.ok, right.ok),
    value: joinedLists(parts),
    isEmpty: and(hasSizeZero(left), hasSizeZero(right)),
  });
}

/**
 * Concatenates lists. Lists of the request are joined with a real `+`, so that a loop over them has its body once. Any
 * other list keeps its segments.
 */
function joinedLists(parts: readonly Symbolic[]): Symbolic {
  const isComputed = (value: Symbolic): boolean =>
    value.kind === 'choice' ? isComputed(value.yes) && isComputed(value.no) : value.kind === 'computed';

  if (parts.length < 2) return parts[0] ?? symbolicConstant([]);
  if (!parts.every((part) => isComputed(part) && hasLoop(part)))
    return {
      kind: 'list',
      segments: parts.flatMap((part) => (part.kind === 'list' ? part.segments : listSegmentsOf(part))),
    };

  const lists = parts.map(materialized);
  const item = unionOfShapes(lists.map(({ shape }) => shape.item()));
  if (!isJson(item)) throw new Inexpressible('it mixes values of different types');
  return computedValue(
    call('_+_', ...lists.map(({ node }) => dyn(node))),
    listShape(() => item),
  );
}

/**
 * Translates `lists.flatten()` by nesting the segments of each item in those of the list. It fails unless each item is
 * a list.
 */
export function translateFlatten(lists: Translated): Translated {
  return apply(lists, (value) => {
    if (isOfType(value, 'list').value === false) return ALWAYS_FAILS;

    const outer = listSegmentsOf(value);
    const segments = outer.flatMap((segment) => within(segment, listSegmentsOf(segment.item)));
    const ok = and(
      isOfType(value, 'list'),
      every(outer, ({ item }) => isOfType(item, 'list')),
    );

    return { ok, value: { kind: 'list', segments } };
  });
}

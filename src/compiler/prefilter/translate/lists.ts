/**
 * Works with lists as segments (see `ListSegment`), so that a filter need not build them. A chain of `filter`, `map` and
 * `+` that ends in a test becomes one loop for each list of the request. Apart from guards,
 * `l.filter(x, x.on).map(x, x.name).exists(n, n == 'a')` becomes `l.exists(x, x.on && x.name == 'a')`.
 *
 * A *segment* (values.ts) describes some items of a list: the loops and conditions that produce them, and one symbolic
 * item. macros.ts and operators.ts build segments, and `some` and `every` turn them into CEL.
 */

import { mapEntriesOf } from '#compiler/cel-text';
import { keyShape, typeCondition } from '../shapes.ts';
import { and, either, exists, not, or } from '../tree/logic.ts';
import {
  call,
  constant,
  dyn,
  FALSE,
  findNode,
  freshVariable,
  list,
  type Node,
  occurrences,
  replaceNode,
  TRUE,
} from '../tree/node.ts';
import {
  type ComputedValue,
  choice,
  computedValue,
  type ListSegment,
  type Symbolic,
  symbolicConstant,
  symbolicOptional,
  type Translated,
} from './values.ts';

/**
 * A loop over a constant with up to this many items is unrolled, so that each iteration can be folded. With more items,
 * the text would outgrow the gain.
 */
const MOST_UNROLLED = 24;

/** The condition that a value has one of these types. */
export function isOfType(value: Symbolic, ...types: readonly string[]): Node {
  if (value.kind === 'computed') return typeCondition(value.node, value.shape, ...types);
  if (value.kind === 'choice') return either(value.test, isOfType(value.yes, ...types), isOfType(value.no, ...types));
  return constant(value.kind === 'none' || types.includes(value.kind === 'record' ? 'map' : value.kind));
}

/**
 * Returns the items of a list, or the keys of a map, as segments. Each call gives fresh variables, so that loops over
 * one list can nest.
 */
export function listSegmentsOf(value: Symbolic): readonly ListSegment[] {
  switch (value.kind) {
    case 'list':
      return value.segments.map(withFreshVariables);
    case 'record':
      return [...value.fields.keys()].map((key) => ({ steps: [], item: symbolicConstant(key) }));
    case 'choice':
      return [
        ...guardSegments(value.test, listSegmentsOf(value.yes)),
        ...guardSegments(not(value.test), listSegmentsOf(value.no)),
      ];
    case 'computed':
      return segmentsOfComputed(value);
    default:
      return [];
  }
}

/** Returns one segment for each item of a short constant, and otherwise one segment that loops over the value. */
function segmentsOfComputed({ node, shape }: ComputedValue): readonly ListSegment[] {
  const items = Array.isArray(node.value) ? node.value : mapEntriesOf(node.value)?.map(([key]) => key);
  if (items && items.length <= MOST_UNROLLED) return items.map((item) => ({ steps: [], item: symbolicConstant(item) }));
  const item = keyShape(shape);
  const variable = freshVariable();
  return item.types.length === 0 ? [] : [{ steps: [{ variable, range: node }], item: computedValue(variable, item) }];
}

/** Puts a guard in front of each segment, so that its items exist only where the guard holds. */
export function guardSegments(guard: Node, segments: readonly ListSegment[]): readonly ListSegment[] {
  if (guard.kind === 'const') return guard.value === true ? segments : [];
  return segments.map(({ steps, item }) => ({ steps: [{ guard }, ...steps], item }));
}

/** Nests segments inside the steps of `outer`, so that they occur once for each of its items. */
export function within(outer: ListSegment, segments: readonly ListSegment[]): readonly ListSegment[] {
  return segments.map(({ steps, item }) => ({ steps: [...outer.steps, ...steps], item }));
}

/** Copies a segment with fresh loop variables. */
function withFreshVariables(segment: ListSegment): ListSegment {
  return segment.steps.reduce((result, step) => {
    if ('guard' in step) return result;
    const variable = freshVariable();
    return mapSegment(result, (part) => replaceNode(part, step.variable, variable));
  }, segment);
}

/** Applies `change` to each CEL node in a segment's steps and item. */
function mapSegment({ steps, item }: ListSegment, change: (part: Node) => Node): ListSegment {
  return {
    steps: steps.map((step) =>
      'guard' in step ? { guard: change(step.guard) } : { variable: change(step.variable), range: change(step.range) },
    ),
    item: mapNodes(item, change),
  };
}

/** Applies `change` to each CEL node in a symbolic value. */
function mapNodes(value: Symbolic, change: (part: Node) => Node): Symbolic {
  const inner = (part: Symbolic): Symbolic => mapNodes(part, change);
  switch (value.kind) {
    case 'computed':
      return { ...value, node: change(value.node) };
    case 'list':
      return { kind: 'list', segments: value.segments.map((segment) => mapSegment(segment, change)) };
    case 'record':
      return { kind: 'record', fields: new Map([...value.fields].map(([name, field]) => [name, inner(field)])) };
    case 'optional':
      return symbolicOptional(change(value.isPresent), inner(value.value));
    case 'choice':
      return choice(change(value.test), inner(value.yes), inner(value.no));
    default:
      return value;
  }
}

/**
 * Builds the condition that `test` holds for some item. Each segment becomes one operand of `||`, with an `exists` for
 * each of its loops and an `&&` for each of its guards.
 */
export function some<S extends ListSegment>(segments: readonly S[], test: (segment: S) => Node): Node {
  return or(
    ...segments.map((segment) =>
      segment.steps.reduceRight(
        (body, step) => ('guard' in step ? and(step.guard, body) : exists(step.range, step.variable, body)),
        computedOnce(segment.item, test(segment)),
      ),
    ),
  );
}

/**
 * Builds the condition that `test` holds for all items. It is written as `!….exists(x, !test)`, because the passes and
 * the cost estimate do not know `all`.
 */
export function every<S extends ListSegment>(segments: readonly S[], test: (segment: S) => Node): Node {
  return not(some(segments, (segment) => not(test(segment))));
}

/**
 * Binds an item to a variable, `[item].exists(x, …)`, if it takes a method call to compute and the body reads it
 * several times.
 */
function computedOnce(item: Symbolic, body: Node): Node {
  if (body.kind === 'const' || item.kind !== 'computed' || !findNode(item.node, ({ kind }) => kind === 'method'))
    return body;
  if (occurrences(body, item.node) < 2) return body;
  const variable = freshVariable();
  return exists(list(item.node), variable, replaceNode(body, item.node, variable));
}

/** The condition that an expression has no error, and the size 0. */
export function hasSizeZero(result: Translated): Node {
  return result.isEmpty ?? and(result.ok, hasNoItems(result.value));
}

/** Builds the condition that a value is an empty list, map or string. */
export function hasNoItems(value: Symbolic): Node {
  if (value.kind === 'choice') return either(value.test, hasNoItems(value.yes), hasNoItems(value.no));
  const isSized = isOfType(value, 'list', 'map', 'string');

  // A symbolic list, or a constant list or map, is empty if none of its segments gives an item.
  if (value.kind !== 'computed' || (value.node.kind === 'const' && typeof value.node.value !== 'string')) {
    const segments = value.kind === 'list' ? value.segments : listSegmentsOf(value);
    const givesNoItem = every(segments, () => FALSE);
    return and(isSized, givesNoItem);
  }

  if (value.node.kind === 'const') return value.node.value === '' ? TRUE : FALSE;
  return and(isSized, call('_==_', call('size', dyn(value.node)), constant(0)));
}

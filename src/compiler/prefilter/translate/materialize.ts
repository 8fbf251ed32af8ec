/**
 * Turns a symbolic value (values.ts) into CEL that builds it, for the operations that need the value itself, such as
 * the call of a function. Most operations avoid that, because building a list or map costs more than testing its parts.
 *
 * Where the result can have several types, its parts are wrapped in `dyn(…)`. The API server's checker requires one
 * type for the items of a literal, and for both sides of `? :`.
 */
import { listShape, NOTHING, requiredField, type Shape, unionOfShapes, withFields } from '../shapes.ts';
import { and } from '../tree/logic.ts';
import { call, constant, dyn, list, loop, type Node, node } from '../tree/node.ts';
import {
  type ComputedValue,
  computedValue,
  Inexpressible,
  type ListSegment,
  type Symbolic,
  symbolicConstant,
} from './values.ts';

/** Writes a symbolic value as CEL. Throws `Inexpressible`, for example for an optional. */
export function materialized(value: Symbolic): ComputedValue {
  switch (value.kind) {
    case 'computed':
      return value;
    case 'choice': {
      const both = [value.yes, value.no].map(materialized);
      const shape = commonShape(both);
      return computedValue(call('_?_:_', value.test, ...both.map((branch) => typed(branch.node, shape))), shape);
    }
    case 'record': {
      const fields = [...value.fields].map(([name, field]) => [name, materialized(field)] as const);
      // Called only to throw if the fields mix types that no guard can tell apart.
      commonShape(fields.map(([, built]) => built));
      const args = fields.flatMap(([name, built]) => [constant(name), dyn(built.node)]);
      const shape = withFields(
        NOTHING,
        Object.fromEntries(fields.map(([name, built]) => [name, requiredField(built.shape)])),
      );
      return computedValue(node({ kind: 'map', name: '', args }), shape);
    }
    case 'list':
      return materializedList(value.segments.filter(({ item }) => item.kind !== 'none'));
    default:
      throw new Inexpressible('it uses an optional as a value');
  }
}

/**
 * Returns the union of the values' shapes. Throws `Inexpressible` if that mixes a library's type, such as a quantity,
 * with another type, because a guard cannot test for library types.
 */
function commonShape(values: readonly ComputedValue[]): Shape {
  const shape = unionOfShapes(values.map((member) => member.shape));
  if (shape.types.length > 1 && !isJson(shape)) throw new Inexpressible('it mixes values of different types');
  return shape;
}

/** Whether a shape has only the types of JSON, and none of a library, such as a quantity. */
export function isJson({ types }: Shape): boolean {
  return types.every((type) => /^(null_type|bool|int|double|string|list|map)$/.test(type));
}

/**
 * Wraps one side of a `? :` in `dyn`, unless the result is surely a string, an int or a bool.
 *
 * INVARIANT: a node has the static type `dyn`, or one that holds at run time. The checker would infer a wrong one from
 * a neighbour.
 */
function typed(value: Node, { types }: Shape): Node {
  return ['string', 'int', 'bool'].includes(types.join()) ? value : dyn(value);
}

/** Writes segments as one list: a literal if none has a loop or a guard, and otherwise a `+` of one list for each. */
function materializedList(segments: readonly ListSegment[]): ComputedValue {
  const items = segments.map(({ item }) => materialized(item));
  const itemShape = commonShape(items);
  const shape = listShape(() => itemShape);
  if (segments.every(({ steps }) => steps.length === 0)) {
    if (items.every((item) => item.node.kind === 'const'))
      return symbolicConstant(items.map((item) => item.node.value ?? null));
    return computedValue(list(...items.map((item) => call('dyn', item.node))), shape);
  }

  const parts = segments.map(({ steps }, index) => listNode(steps, dyn((items[index] as ComputedValue).node)));
  return computedValue(
    parts.reduce((left, right) => call('_+_', left, right)),
    shape,
  );
}

/**
 * Writes one segment as a list: `[item]` without steps, `guard ? … : []` for a leading guard, and
 * `range.map(x, guards, item)` for a loop. Throws `Inexpressible` for nested loops.
 */
function listNode([first, ...rest]: ListSegment['steps'], item: Node): Node {
  if (!first) return list(item);
  if ('guard' in first) return call('_?_:_', first.guard, dyn(listNode(rest, item)), dyn(constant([])));
  const guards = rest.flatMap((step) => ('guard' in step ? [step.guard] : []));
  if (guards.length < rest.length) throw new Inexpressible('it uses the result of `flatten` as a whole');
  return loop('map', first.range, [first.variable], ...(guards.length > 0 ? [and(...guards)] : []), item);
}

/**
 * Translates access to fields and indexes, each with the guard that makes it safe. For an optional field, `object.a`
 * gives the value `object.a` and the guard (`ok`) `has(object.a)`. values.ts explains these `Translated` pairs, and
 * translate.ts is the caller.
 *
 * Each access is first translated in its optional form, `of[?key]`. A plain access then takes the content of that
 * optional, and `has` asks whether there is any.
 */
import { PLAIN_SHAPE, type Shape, typeCondition } from '../shapes.ts';
import { and, not, or } from '../tree/logic.ts';
import { call, constant, dyn, FALSE, has, type Node, select, TRUE, unknown } from '../tree/node.ts';
import { isFieldName } from '../tree/text.ts';
import { materialized } from './materialize.ts';
import {
  ALWAYS_FAILS,
  apply,
  branch,
  type ComputedValue,
  computedValue,
  guarded,
  knownValueOf,
  SYMBOLIC_NONE,
  type Symbolic,
  sure,
  symbolicBool,
  symbolicConstant,
  symbolicOptional,
  type Translated,
} from './values.ts';

/** `optional.none()` */
export const NO_VALUE: Translated = sure(symbolicOptional(FALSE, SYMBOLIC_NONE));

/** Translates `of[key]` and `of.key`. A missing key is an error, but gives an empty optional if `of` is an optional. */
export function index(of: Translated, key: Translated): Translated {
  return apply(of, (value) => {
    const found = optionalIndex(sure(value), key);
    return value.kind === 'optional' ? found : content(found);
  });
}

/** Translates `of[?key]` and `of.?key`. The result is an optional, which is empty where the key is missing. */
export function optionalIndex(of: Translated, key: Translated): Translated {
  if (key.value.kind === 'none') return guarded(of.ok, key);
  return apply(guarded(key.ok, of), (value) => {
    if (value.kind === 'optional') return branch(value.isPresent, optionalIndex(sure(value.value), key), NO_VALUE);
    const name = knownValueOf(key.value);
    const known = name === undefined ? undefined : knownItem(value, name);
    return known ?? computedItem(materialized(value), materialized(key.value));
  });
}

/** Translates `optional.value()`, which fails for an empty optional. */
export function content(optional: Translated): Translated {
  return apply(optional, (symbolic) =>
    symbolic.kind === 'optional' ? guarded(symbolic.isPresent, sure(symbolic.value)) : ALWAYS_FAILS,
  );
}

/** Translates `optional.hasValue()`. */
export function hasValue(optional: Translated): Translated {
  return apply(optional, (symbolic) =>
    symbolic.kind === 'optional' ? symbolicBool(TRUE, symbolic.isPresent) : ALWAYS_FAILS,
  );
}

/**
 * Looks up a constant key at compile time, and returns an optional. Returns `undefined` if that depends on the request.
 */
function knownItem(value: Symbolic, key: unknown): Translated | undefined {
  const found = (item: Symbolic | undefined): Translated => (item ? optionalWhere(TRUE, item) : NO_VALUE);
  if (value.kind === 'record' && typeof key === 'string') return found(value.fields.get(key));
  if (typeof key !== 'number' || !Number.isInteger(key) || key < 0) return undefined;

  const items = knownValueOf(value);
  if (Array.isArray(items)) return found(key < items.length ? symbolicConstant(items[key]) : undefined);

  // An item has a known index only if no loop or condition produces it, or any item before it.
  if (value.kind !== 'list' || value.segments.slice(0, key + 1).some(({ steps }) => steps.length > 0)) return undefined;
  return found(value.segments[key]?.item);
}

/**
 * Builds an optional that holds `value` where `isPresent` is true. An optional in an optional is left to the function,
 * because versions of cel-go differ on it.
 */
export function optionalWhere(isPresent: Node, value: Symbolic): Translated {
  const nested = { ok: unknown('it has an optional in an optional'), value: SYMBOLIC_NONE };
  return apply(sure(value), (symbolic) =>
    symbolic.kind === 'optional' ? nested : sure(symbolicOptional(isPresent, symbolic)),
  );
}

/**
 * Translates `of[?key]` for values that the API server computes. The optional is present where the index is in range,
 * or the map has the key.
 */
function computedItem(of: ComputedValue, key: ComputedValue): Translated {
  const isList = typeCondition(of.node, of.shape, 'list');
  const item = (isPresent: Node, node: Node, shape: Shape): Translated =>
    shape.types.length === 0 ? NO_VALUE : optionalWhere(isPresent, computedValue(node, shape));

  const name = key.node.value;
  // A scalar or null has no fields; for a list, a field is an error.
  if (typeof name === 'string')
    return guarded(not(isList), item(hasField(of, name), select(of.node, name), of.shape.field(name).shape));

  const node = call('_[_]', dyn(of.node), key.node);
  const isInside = and(
    typeof name === 'number' ? constant(name >= 0) : call('_>=_', key.node, constant(0)),
    name === 0 && isNeverEmpty(of.node) ? TRUE : call('_<_', key.node, call('size', of.node)),
  );

  const isMap = typeCondition(of.node, of.shape, 'map');
  const isString = typeCondition(key.node, key.shape, 'string');
  const isKey = and(isString, isMap, call('@in', key.node, dyn(of.node)));
  // k8s: `a[?0]` is empty where `a` is null or a map. Since 1.37 it fails for a map of a built-in object or param.
  const findsNothing = and(
    typeCondition(key.node, key.shape, 'int', 'double', 'bool'),
    of.shape === PLAIN_SHAPE ? TRUE : not(isMap),
  );
  return branch(
    isList,
    guarded(typeCondition(key.node, key.shape, 'int'), item(isInside, node, of.shape.item())),
    guarded(or(isString, findsNothing), item(isKey, node, of.shape.item())),
  );
}

/**
 * Whether a node is a `split` that always has a first item. `''.split('/')` is `['']`: only an empty separator, or a
 * limit of 0, gives an empty list.
 */
function isNeverEmpty({ kind, name, args: [, separator, limit] }: Node): boolean {
  return (
    kind === 'method' && name === 'split' && !limit && typeof separator?.value === 'string' && separator.value !== ''
  );
}

/**
 * Builds the condition that a value has a field, such as `has(a.b)`. It needs no `has` if the shape requires the field.
 * The caller must rule out a list, for which `has` fails.
 */
export function hasField({ node, shape }: ComputedValue, name: string): Node {
  const isMap = typeCondition(node, shape, 'map');
  if (isMap.value === false || shape.field(name).isRequired) return isMap;
  return and(isFieldName(name) ? TRUE : isMap, has(node, name));
}

/**
 * A *place* (`RequestPart`) is a value in the request, such as the `env` of each container, together with the CEL that
 * reads it and the guard that makes reading it safe.
 *
 * The cost bound of a filter is a polynomial in the sizes of places (polynomial.ts). measure.ts and thresholds.ts write
 * the CEL that reads those sizes. A place starts at `rootPlace`, and `fieldPlace`, `itemOf` and `valueUnder` lead
 * further in.
 */

import { CONTAINER_LISTS } from '#engine/policy';
import { memoFor } from '#engine/values';
import { TEMPLATE_VARIABLES } from '../cases.ts';
import { containersOf } from '../passes/share.ts';
import { keyShape, listShape, type Shape, typeCondition, unionOfShapes } from '../shapes.ts';
import { hasField } from '../translate/access.ts';
import { computedValue } from '../translate/values.ts';
import { and, not } from '../tree/logic.ts';
import { call, constant, dyn, ident, isCall, type Node, select, TRUE } from '../tree/node.ts';

export interface RequestPart {
  /** The name of the root, and then the steps to here: `pod`, `.spec`, `*`, `#`, `.env`. */
  readonly path: readonly string[];
  /** Equal for the same value. Unlike the path, it tells the variables of two loops over one list apart. */
  readonly key: string;
  readonly node: Node;
  /** Where this is false, `node` can fail. */
  readonly isPresent: Node;
  readonly shape: Shape;
}

/**
 * The steps of a path besides `.field`. `ITEM` leads to an item of a list or a key of a map, `VALUE` to the value under
 * that key, and `CONTAINERS` from a Pod's spec to all its containers.
 */
export const ITEM = '#';
export const VALUE = '@';
const CONTAINERS = '*';

/** Caches places by their parent, or for a root by its shape. An estimate asks for the same place at each use. */
const places = memoFor<RequestPart>();

/** Returns the place of a CEL variable, such as `object` or `pod`. */
export function rootPlace(name: string, shape: Shape): RequestPart {
  return places(shape, name, () => ({ path: [name], key: name, node: dyn(ident(name)), isPresent: TRUE, shape }));
}

/** Returns the place of the field `name` of `parent`. */
export function fieldPlace(parent: RequestPart, name: string): RequestPart {
  return places(parent, `.${name}`, () => newField(parent, name));
}

/**
 * Builds the place of a field. Each of a Pod's three container lists gives the same place, that of all containers:
 * policies treat them alike, so one loop can measure them.
 */
function newField(parent: RequestPart, name: string): RequestPart {
  const { path, key, node, isPresent, shape } = parent;
  if (CONTAINER_LISTS.includes(name) && TEMPLATE_VARIABLES.some(([, root]) => key === `${root}/.spec`))
    return allContainers(parent);
  return {
    path: [...path, `.${name}`],
    key: `${key}/.${encodeURIComponent(name)}`,
    node: select(node, name),
    isPresent: and(isPresent, not(typeCondition(node, shape, 'list')), hasField(computedValue(node, shape), name)),
    shape: shape.field(name).shape,
  };
}

/** Builds the place of a Pod's three container lists, concatenated. The argument is the place of the Pod's `spec`. */
function allContainers({ path, key, shape }: RequestPart): RequestPart {
  return {
    path: [...path, CONTAINERS],
    key: `${key}/${CONTAINERS}`,
    node: containersOf(CONTAINER_LISTS.map((list) => ({ root: path[0] ?? '', list }))),
    isPresent: TRUE,
    shape: listShape(() => unionOfShapes(CONTAINER_LISTS.map((list) => shape.field(list).shape.item()))),
  };
}

/** Returns the same place, which counts as absent unless its value has this type. */
export function onlyAs(place: RequestPart, type: 'list' | 'map'): RequestPart {
  const { key, node, isPresent, shape } = place;
  if (shape.types.join() === type) return place;
  return {
    ...place,
    key: `${key}:${type}`,
    isPresent: and(isPresent, typeCondition(node, shape, type)),
    shape: { ...shape, types: shape.types.filter((candidate) => candidate === type) },
  };
}

/**
 * Returns the place of the variable of a loop over `parent`. `depth` counts the loops over the same place around it.
 *
 * Equal loops get equal variables, so that their costs add up to one loop. The name has the form of `freshVariable`.
 */
export function itemOf(parent: RequestPart, depth = 0): RequestPart {
  return places(parent, `${ITEM}${depth}`, () => {
    const { path, key, shape } = parent;
    const itemKey = `${key}/${ITEM}${depth}`;
    return {
      path: [...path, ITEM],
      key: itemKey,
      node: ident(`«${itemKey}»`),
      isPresent: TRUE,
      shape: keyShape(shape),
    };
  });
}

/** The value under the key that a loop over the map visits. */
export function valueUnder(map: RequestPart, item: RequestPart): RequestPart {
  return {
    path: [...map.path, VALUE],
    key: `${item.key}${VALUE}`,
    node: call('_[_]', dyn(map.node), item.node),
    isPresent: typeCondition(map.node, map.shape, 'map'),
    shape: map.shape.item(),
  };
}

/** Follows one step of a `RequestPart.path`. */
export function placeAfter(place: RequestPart, step: string): RequestPart {
  if (step === ITEM) return itemOf(place);
  if (step === VALUE) return valueUnder(place, itemOf(place));
  return step === CONTAINERS ? allContainers(place) : fieldPlace(place, step.slice(1));
}

/** The condition that the place has a value of one of these types. */
export function hasOneOfTypes({ node, isPresent, shape }: RequestPart, ...types: readonly string[]): Node {
  return and(isPresent, typeCondition(node, shape, ...types));
}

/** Builds CEL for the list or map at a place. It gives `[]` if there is none. */
export function rangeAt(place: RequestPart): Node {
  return orElse(hasOneOfTypes(place, 'list', 'map'), place.node, constant([]));
}

/** Builds CEL for the size of the value at a place. It gives 0 if the value is absent or has no size. */
export function sizeAt(place: RequestPart): Node {
  return call('size', orElse(hasOneOfTypes(place, 'list', 'map', 'string'), place.node, constant('')));
}

/** Builds `test ? value : fallback`, or only one side if the test is constant. */
function orElse(test: Node, value: Node, fallback: Node): Node {
  if (test.kind === 'const') return test.value ? value : fallback;
  return call('_?_:_', test, isCall(value, '_[_]') ? value : dyn(value), fallback);
}

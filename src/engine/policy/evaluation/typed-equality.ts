/**
 * Compares lists and maps that have Go types, as Kubernetes does since 1.37 (API server:
 * pkg/cel/common/valuesschemalesstyped.go). That differs from comparing their JSON in three ways:
 *
 * - Structs of different types are never equal, such as the `securityContext` of a Pod and that of a container.
 * - Inside two structs, quantities are compared by value (`1Gi` equals `1073741824`), and null equals an empty list.
 * - Comparing a list or map with a value of another kind is an error.
 */
import {
  type CelError,
  type CelMap,
  equal,
  type HostEquality,
  isMap,
  type JsonMap,
  mapGet,
  NO_OVERLOAD,
  sizeOf,
  type Value,
} from '#engine/cel/runtime.ts';
import { compareQuantities, type GoShape, isStructShape, parseQuantity, shapeAtKey } from '#engine/kubernetes';
import { isObject, own, type Work } from '#engine/values';
import { findTypedPart, type Slots } from './typed-data.ts';

/** The work of comparing one item or field, as in CEL's own `equal`. */
const ITEM_STEPS = 8;
/** The work of parsing a character of a quantity. */
const QUANTITY_STEPS = 20;

/** Returns the comparison for one evaluation. It answers only if its left operand has a Go type. */
export function typedEquality(slots: Slots, work: Work): HostEquality {
  const compareItems: CompareItems = (left, right) => {
    work.spend(ITEM_STEPS);
    return compare(left, right) ?? equal(left, right, work);
  };

  const compare: HostEquality = (left, right) => {
    const part = findTypedPart(left, slots, work);
    if (!part) return undefined;

    if (Array.isArray(left)) {
      if (!Array.isArray(right)) return NO_OVERLOAD;
      return left.length === right.length && left.every((item, index) => compareItems(item, right[index]) === true);
    }

    if (!isMap(right)) return NO_OVERLOAD;
    if (!isStructShape(part.shape)) return compareEntries(left as JsonMap, right, compareItems, work) === true;

    const rightShape = findTypedPart(right, slots, work)?.shape;
    if (isStructShape(rightShape))
      return part.shape === rightShape && isSemanticallyEqual(left, right, rightShape, work);

    // k8s: only a struct passes on the error of a field. For a list or map, that error means "not equal".
    return compareEntries(left as JsonMap, right, compareItems, work);
  };

  return compare;
}

type CompareItems = (left: Value, right: Value, key?: string) => boolean | CelError;

/** Compares two maps key by key, and returns the first result that is not `true`. */
function compareEntries(left: JsonMap, right: JsonMap | CelMap, compare: CompareItems, work: Work): boolean | CelError {
  const keys = Object.keys(left);
  const rightSize = sizeOf(right);
  work.visitMap(keys.length + rightSize);
  if (keys.length !== rightSize) return false;

  for (const key of keys) {
    const rightValue = mapGet(right, key);
    const result = rightValue !== undefined && compare(own(left, key) as Value, rightValue, key);
    if (result !== true) return result;
  }
  return true;
}

/** Compares two values of one Go type, as `Semantic.DeepEqual` of k8s.io/apimachinery does. */
function isSemanticallyEqual(left: Value, right: Value, shape: GoShape | undefined, work: Work): boolean {
  work.spend(ITEM_STEPS);
  if (shape === 'raw') return equal(left, right, work) === true;
  if (left === null || right === null) return isNilOrEmpty(left ?? right, shape, work);

  if (Array.isArray(left) && Array.isArray(right)) {
    if (left.length !== right.length) return false;
    return left.every((item, index) => isSemanticallyEqual(item, right[index], shape, work));
  }

  if (isObject(left) && isObject(right)) {
    const compareFields: CompareItems = (a, b, key = '') => isSemanticallyEqual(a, b, shapeAtKey(shape, key), work);
    return compareEntries(left as JsonMap, right as JsonMap, compareFields, work) === true;
  }

  if (equal(left, right, work) === true) return true;
  return shape === 'quantity' && isSameQuantity(String(left), String(right), work);
}

/** Whether a value equals Go's nil. An empty slice or map does, but a pointer to an empty struct does not. */
function isNilOrEmpty(value: Value, shape: GoShape | undefined, work: Work): boolean {
  if (Array.isArray(value)) return value.length === 0;
  return value === null || (!isStructShape(shape) && equal(value, {}, work) === true);
}

function isSameQuantity(leftText: string, rightText: string, work: Work): boolean {
  work.spend(QUANTITY_STEPS * (leftText.length + rightText.length));
  const left = parseQuantity(leftText);
  const right = parseQuantity(rightText);
  return !('error' in left) && !('error' in right) && compareQuantities(left, right) === 0;
}

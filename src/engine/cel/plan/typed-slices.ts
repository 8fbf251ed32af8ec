/**
 * Reproduces a fault of Kubernetes 1.38, the dialect rule `unconvertedSlices`.
 *
 * k8s: for a list in a built-in object, `slice` and `reverse` copy the Go slice, and cel-go then cannot convert the
 * structs in it (common/types/list.go: MaybeSliceList, MaybeReverseList). So `object.spec.containers.slice(0, 1)` has
 * the size 1, but reading its item fails. A list of strings, and a list of a custom resource, are not affected.
 */
import { CelError, isMap, type Result, unreadableList, type Value } from '../values/values.ts';
import { type Frame, isHostTyped } from './frame.ts';

/** The API server's message is longer: it continues with the item's Go type and all its fields. */
const UNCONVERTED = new CelError(
  'unsupported conversion to ref.Val: an item of `slice` or `reverse` of a built-in object',
);

/**
 * Adjusts the `result` of `slice` or `reverse` on the list `target`. If the items are structs of a built-in object, each
 * becomes an error. Any other result is returned unchanged.
 */
export function withUnreadableStructs(name: string, target: Value, result: Result, frame: Frame): Result {
  if (!Array.isArray(target) || !Array.isArray(result) || !frame.typedData) return result;
  // cel-go returns such a list itself, without a copy, so its item stays readable.
  if (name === 'reverse' && target.length < 2) return target;

  const hasStructs = result.length > 0 && isMap(result[0]) && isHostTyped(target, frame);
  return hasStructs ? unreadableList(result.length, UNCONVERTED) : result;
}

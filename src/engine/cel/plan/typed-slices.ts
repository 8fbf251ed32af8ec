/** The dialect rule `unconvertedSlices` (cel-go: common/types/list.go MaybeSliceList, MaybeReverseList). */
import { CelError, isMap, type Result, type Value } from '../values/values.ts';
import { type Frame, isHostTyped } from './frame.ts';

/** The API server goes on with the Go type and all fields of the item. */
const UNCONVERTED = new CelError(
  'unsupported conversion to ref.Val: an item of `slice` or `reverse` of a built-in object',
);

/**
 * The result of `slice` or `reverse`, given the usual one. k8s: for a list of a built-in object, cel-go copies the Go
 * slice, and then cannot read the structs in it. The list has its size, but each item is an error.
 */
export function withoutStructs(name: string, target: Value, result: Result, frame: Frame): Result {
  if (!Array.isArray(target) || !Array.isArray(result) || !frame.typedData) return result;
  if (name === 'reverse' && target.length < 2) return target;

  const hasStructs = result.length > 0 && isMap(result[0]) && isHostTyped(target, frame);
  // This is the only list with errors in it. An index or a loop variable gives them as its result.
  return hasStructs ? (result.map(() => UNCONVERTED) as unknown as Value) : result;
}

/**
 * Whether a write can end an error by creating the map or list around it. `!('debug' in object.metadata.labels)` fails for
 * an object without labels, so any new label repairs that object.
 */

import { children, constantString, type Expr, selectionOf } from '#engine/cel';
import { memoFor } from '#engine/values';
import { isAlong, isSameField, type Path } from './paths.ts';
import type { Reads } from './reads.ts';

/** The ends of paths that an object has whenever it has their parent. k8s: a Pod's `securityContext` has a default. */
const ALWAYS_PRESENT =
  /(?:^|\.)(?:\*|metadata|spec|template|jobTemplate|containers|\*\.resources|spec\.securityContext)$/;

/**
 * Whether a request can pass once the parents of `written` exist, although `reads` have an error without them. A check
 * `mustHold` for that, but a match condition can also be false.
 */
export function canPassWithParents(reads: Reads, written: Path, mustHold: boolean): boolean {
  return answers(reads, `${mustHold} ${written.slice(0, -1)}`, () => needsNewParent(reads, written, mustHold));
}

/** Writes into one map share their answer. */
const answers = memoFor<boolean>();

function needsNewParent(reads: Reads, written: Path, mustHold: boolean): boolean {
  const isNewParent = (path: Path): boolean =>
    path.length < written.length &&
    isAlong(path, written) &&
    !ALWAYS_PRESENT.test(path.join('.')) &&
    !reads.tested.some((tested) => isSameField(tested, path));
  if (!reads.paths.some(isNewParent)) return false;

  // `present`: the maps and lists of the loops around the node. A loop has no turn if its map is missing.
  // `isDemanded`: the check gains nothing if this node turns from an error to false.
  const search = (node: Expr, isDemanded: boolean, present: readonly Path[] = []): boolean => {
    const needsParent = (part: Expr | undefined): boolean =>
      listRequiredFields(reads, part).some(
        (path) => isNewParent(path) && !present.some((map) => isSameField(map, path)),
      );
    if (needsParent(node)) return true;

    // In a new map, any other key is still missing. If it is the written key, the caller finds that.
    if (isStrictSelection(node) && needsParent(selectionOf(node)?.operand)) return false;
    if (isDemanded && needsParent(findTestedMap(node))) return false;

    if (node.kind === 'comprehension')
      return (
        search(node.range, false, present) || search(node.step, false, [...present, ...reads.fieldsAt(node.range)])
      );

    const isJunction = node.kind === 'call' && ['_&&_', '_||_'].includes(node.name);
    return children(node).some((child) => search(child, isDemanded && isJunction, present));
  };
  return (
    reads.trees.some((tree) => search(tree, mustHold)) ||
    [...reads.variables.values()].some((tree) => search(tree, false))
  );
}

/** Lists the fields without which this very node has an error. `variables.a` only passes a field on. */
function listRequiredFields(reads: Reads, node: Expr | undefined): readonly Path[] {
  const operand = node && isStrictSelection(node) ? selectionOf(node)?.operand : undefined;
  if (!node || !operand) return [];

  const parents = reads.fieldsAt(operand);
  return reads
    .fieldsAt(node)
    .filter((path) => path.length === 1 || parents.some((parent) => isSameField(parent, path.slice(0, -1))));
}

/** Whether a node is `a.b` or `a['b']`, with no `?` before it in its path. */
function isStrictSelection(node: Expr): boolean {
  const operand = selectionOf(node)?.operand;
  if (!operand || (node.kind === 'select' && node.test) || (node.kind === 'call' && node.name !== '_[_]')) return false;
  return !selectionOf(operand) || isStrictSelection(operand);
}

/** Returns `a` for `has(a.b)` and `'b' in a`. */
function findTestedMap(node: Expr): Expr | undefined {
  if (node.kind === 'select' && node.test) return node.operand;
  return node.kind === 'call' && node.name === '@in' && constantString(node.args[0]) !== undefined
    ? node.args[1]
    : undefined;
}

/** Recognises the ways in which an expression asks for the operation of its request. */
import { findComparison, readPath } from '#compiler/compile';
import { children, constantString, type Expr } from '#engine/cel';

/** Whether a node says "the object, or on DELETE the old one". */
export function isEitherObject(node: Expr): boolean {
  if (node.kind === 'comprehension') {
    const isOverBoth = node.range.kind === 'list' && String(node.range.elements.map(readPath)) === 'object,oldObject';
    return isOverBoth && findComparison(children(node.step)[0], node.variable, null) === '!=';
  }
  if (node.kind !== 'call' || node.name !== '_?_:_') return false;

  const [test, ...branches] = node.args;
  const operator = findComparison(test, 'object', null) ?? findComparison(test, 'request.operation', 'DELETE');
  const roots = String(branches.map((branch) => readPath(branch)?.split('.')[0]));
  return operator !== undefined && roots === (operator === '==' ? 'oldObject,object' : 'object,oldObject');
}

/** Whether a node only tells a deletion from the other operations. Imports have such tests. */
export function isAboutDeletion(node: Expr): boolean {
  if (node.kind !== 'call') return false;
  if (isEitherObject(node) || findComparison(node, 'request.operation', 'DELETE')) return true;

  const [item, list] = node.name === '@in' ? node.args : [];
  return (
    readPath(item) === 'request.operation' &&
    list?.kind === 'list' &&
    String(list.elements.map(constantString)) === 'CREATE,UPDATE'
  );
}

/** Whether a tree has a wanted node outside the parts that `isSkipped` accepts. */
export function hasNodeOutside(
  node: Expr,
  isSkipped: (part: Expr) => boolean,
  isWanted: (part: Expr) => boolean,
): boolean {
  return (
    !isSkipped(node) && (isWanted(node) || children(node).some((child) => hasNodeOutside(child, isSkipped, isWanted)))
  );
}

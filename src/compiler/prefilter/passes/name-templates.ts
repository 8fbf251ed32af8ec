/**
 * A pass (index.ts) that makes the filters of all workloads the same text, so that they are written once. The kinds
 * differ mostly in the path to their Pod template. `withTemplates` in ../family.ts later binds `pod` and `old` to the
 * templates of `object` and `oldObject`.
 */
import { type Case, TEMPLATE_VARIABLES } from '../cases.ts';
import { ident, type Node, replaceNode, select } from '../tree/node.ts';

/**
 * Replaces the path to the Pod template with `pod` or `old`. For a Deployment, `object.spec.template.spec.hostPID`
 * becomes `pod.spec.hostPID`, as `object.spec.hostPID` does for a Pod.
 *
 * `template` is that path. A kind without a Pod template has none, and its tree stays as it is.
 */
export function nameTemplates(tree: Node, { template }: Pick<Case, 'template'>): Node {
  if (!template) return tree;
  return TEMPLATE_VARIABLES.reduce(
    (result, [root, name]) => replaceNode(result, select(ident(root), ...template), ident(name)),
    tree,
  );
}

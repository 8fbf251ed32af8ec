/** Whether a loop over a map never looks at the value of a given key. */
import { children, constantString, type Expr, isSelecting } from '#engine/cel';

type Loop = Extract<Expr, { readonly kind: 'comprehension' }>;

const STRING_TESTS: ReadonlyMap<string, (left: string, right: string) => boolean> = new Map([
  ['_==_', (left, right) => left === right],
  ['_!=_', (left, right) => left !== right],
  ['startsWith', (left, right) => left.startsWith(right)],
  ['endsWith', (left, right) => left.endsWith(right)],
  ['contains', (left, right) => left.includes(right)],
]);

/**
 * Whether the turn for `key` is decided by the key alone. In `labels.all(k, !k.startsWith('acme/') || labels[k] != '')`,
 * that is so for `team`, but not for `acme/team`. In doubt the answer is no.
 */
export function ignoresValueAt({ variable, variable2, step }: Loop, key: string): boolean {
  const isKey = (node: Expr | undefined): boolean => node?.kind === 'ident' && node.name === variable;

  /** `undefined` if the key does not decide it. */
  const decide = (node: Expr | undefined): boolean | undefined => {
    if (node?.kind !== 'call') return undefined;
    if (node.name === '_&&_') return node.args.map(decide).includes(false) ? false : undefined;
    if (node.name === '_||_') return node.args.map(decide).includes(true) ? true : undefined;
    if (node.name === '!_') {
      const inner = decide(node.args[0]);
      return inner === undefined ? undefined : !inner;
    }

    const [left, right] = children(node).map((operand) => (isKey(operand) ? key : constantString(operand)));
    const list =
      node.name === '@in' && node.args[1]?.kind === 'list' ? node.args[1].elements.map(constantString) : undefined;
    if (left === undefined || list?.includes(undefined)) return undefined;
    return right === undefined ? list?.includes(left) : STRING_TESTS.get(node.name)?.(left, right);
  };

  const readsValue = (node: Expr): boolean => {
    if (node.kind === 'ident') return node.name === variable2;
    // An inner loop can give the name another meaning.
    if (node.kind === 'comprehension' && [node.variable, node.variable2].includes(variable)) return true;
    if (node.kind !== 'call') return children(node).some(readsValue);
    if (isSelecting(node.name) && isKey(node.args[1])) return true;

    const choice = node.name === '_?_:_' ? decide(node.args[0]) : undefined;
    if (choice !== undefined) return readsValue(node.args[choice ? 1 : 2] as Expr);
    return decide(node) === undefined && children(node).some(readsValue);
  };

  return key !== '*' && !readsValue(step);
}

/** Follows a policy's tests of the operation, to tell which of its parts count for the requests of one operation. */
import { readPath } from '#compiler/compile';
import { children, constantString, type Expr } from '#engine/cel';
import type { TrapPolicy } from './trap.ts';

export interface OperationGuards {
  /** Whether a match condition is false for each such request, or each validation true. */
  readonly passesAll: boolean;
  /** Whether an error of this node can become that of the policy. */
  reaches(node: Expr): boolean;
}

/** The value of a node for each such request. `undefined` if it depends on the request. */
type Known = string | boolean | null | typeof PRESENT | undefined;

/** An object, of which it is only known that it is not null. */
const PRESENT = Symbol('present');

/**
 * Evaluates the conditions of a policy as far as the operation decides them. For DELETE,
 * `request.operation == 'DELETE' || request.name == 'a'` does not reach `request.name`, and with `!=` it does.
 */
export function followOperation(
  { expressions }: TrapPolicy,
  operation: 'CREATE' | 'UPDATE' | 'DELETE',
): OperationGuards {
  const known = new Map<string, Known>([
    ['request.operation', operation],
    ['object', operation === 'DELETE' ? null : PRESENT],
    ['oldObject', operation === 'CREATE' ? null : PRESENT],
  ]);
  for (const { variable, expr } of expressions) if (variable) known.set(`variables.${variable}`, evaluate(expr, known));

  const listReached = (node: Expr): readonly Expr[] => [
    node,
    ...listDecidingChildren(node, known).flatMap(listReached),
  ];
  const reached = new Set<Expr>();
  const usedPaths = new Set<string | undefined>();
  // A variable counts only where it is used, which is in the other expressions and in later variables.
  const variables = expressions.filter(({ variable }) => variable !== undefined);
  for (const { variable, expr } of [
    ...expressions.filter((one) => !variables.includes(one)),
    ...variables.toReversed(),
  ]) {
    if (variable !== undefined && !usedPaths.has(`variables.${variable}`)) continue;

    for (const node of listReached(expr)) {
      reached.add(node);
      usedPaths.add(readPath(node));
    }
  }

  const valuesOf = (wanted: string): readonly Known[] =>
    expressions.filter(({ use }) => use === wanted).map(({ expr }) => evaluate(expr, known));
  // k8s: a false condition skips the policy, even if another one has an error.
  const isSkipped = valuesOf('matchCondition').includes(false);
  return {
    passesAll: isSkipped || valuesOf('validation').every((value) => value === true),
    reaches: (node) => !isSkipped && reached.has(node),
  };
}

/** Lists the children whose error would be that of the node. `false && x` and `x && false` both absorb an error of `x`. */
function listDecidingChildren(node: Expr, known: ReadonlyMap<string, Known>): readonly Expr[] {
  if (node.kind !== 'call') return children(node);
  if (node.name === '_&&_' || node.name === '_||_') return evaluate(node, known) === undefined ? node.args : [];

  const condition = node.name === '_?_:_' ? evaluate(node.args[0], known) : undefined;
  return condition === undefined ? children(node) : node.args.filter((_, index) => index === (condition ? 1 : 2));
}

function evaluate(node: Expr | undefined, known: ReadonlyMap<string, Known>): Known {
  if (node?.kind === 'const') {
    const { value } = node;
    return value === null || typeof value === 'boolean' ? value : constantString(node);
  }
  if (node?.kind !== 'call') return known.get(readPath(node) ?? '');

  const [left, right, third] = node.args.map((argument) => evaluate(argument, known));
  switch (node.name) {
    case '!_':
      return left === undefined ? undefined : !left;
    case '_&&_':
      return left === false || right === false ? false : left && right;
    case '_||_':
      return left === true || right === true || (left === false ? right : undefined);
    case '_?_:_':
      if (left === undefined) return undefined;
      return left ? right : third;
    case '_==_':
    case '_!=_': {
      const isUnknown = left === undefined || right === undefined || (left === PRESENT && right === PRESENT);
      return isUnknown ? undefined : (left === right) === (node.name === '_==_');
    }
    case '@in': {
      const list = node.args[1];
      const items = list?.kind === 'list' ? list.elements.map(constantString) : [undefined];
      return typeof left === 'string' && !items.includes(undefined) ? items.includes(left) : undefined;
    }
    default:
      return undefined;
  }
}

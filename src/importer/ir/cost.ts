/**
 * Estimates what an expression costs for a large but ordinary object. CEL stops at a limit that the other engines do
 * not have, and the failure policy then decides. Each node counts as 1, and a loop multiplies its body by the length of
 * its list.
 */

import { isList } from '#engine/values';
import { arg, isOperator, stringLiteralOf } from './expr.ts';
import type { IrExpr } from './types.ts';

/** The API server's cost limit for one expression (k8s.io/apiserver, `PerCallLimit`). */
const COST_LIMIT = 1_000_000;

/** The lengths that are assumed, by the name of the field. */
const LENGTHS: Readonly<Record<string, number>> = {
  containers: 10,
  initContainers: 5,
  ephemeralContainers: 2,
  env: 200,
  volumes: 50,
  volumeMounts: 50,
  labels: 30,
  annotations: 30,
  rules: 100,
  data: 500,
};
const OTHER_LENGTH = 10;
/** Objects of one kind, in a namespace and in the cluster. */
const [IN_NAMESPACE, IN_CLUSTER] = [500, 3_000];

/** The policy's variables by name, without `variables.` in front. */
type Variables = ReadonlyMap<string, IrExpr>;

/** Estimates the number of items in a list. */
function lengthOf(list: IrExpr, variables: Variables): number {
  const lengthOfPart = (part: IrExpr): number => lengthOf(part, variables);
  if (isList(list.value)) return list.value.length;
  if (list.kind === 'list') return list.args.length;

  if (list.kind === 'name') {
    const value = variables.get(list.name.replace('variables.', ''));
    return value?.kind === 'literal' ? lengthOfPart(value) : OTHER_LENGTH;
  }

  if (isOperator(list, '+')) return list.args.reduce((sum, part) => sum + lengthOfPart(part), 0);
  if (isOperator(list, '?')) return Math.max(...list.args.slice(1).map(lengthOfPart));
  if (list.kind === 'select' || list.kind === 'optional') {
    const parent = arg(list, 0);
    const field = stringLiteralOf(arg(list, 1)) ?? '';
    // The third argument of a look-up is the namespace.
    if (parent.name === 'resource.List') return arg(parent, 2).value === '' ? IN_CLUSTER : IN_NAMESPACE;
    return (Object.hasOwn(LENGTHS, field) && LENGTHS[field]) || OTHER_LENGTH;
  }

  // A list that is computed from another is taken to be as long as that one.
  const isDerived = ['named', 'loop', 'method', 'call'].includes(list.kind) && list.args[0]?.type.kind !== 'string';
  return isDerived ? lengthOfPart(arg(list, 0)) : OTHER_LENGTH;
}

/**
 * Whether the expression, or a `named` part of it, would exceed the limit. Such a part becomes a variable of the
 * policy, which has a limit of its own.
 */
export function exceedsCostLimit(whole: IrExpr, variables: Variables): boolean {
  const variableCosts = new Map<IrExpr, number>();
  const costOf = (expr: IrExpr): number => {
    if (expr.kind === 'named') {
      if (!variableCosts.has(expr)) variableCosts.set(expr, costOf(arg(expr, 0)));
      return 1;
    }

    const [firstCost = 0, ...laterCosts] = expr.args.filter(({ kind }) => kind !== 'literal').map(costOf);
    const laterCost = laterCosts.reduce((sum, cost) => sum + cost, 0);
    if (expr.kind === 'loop') return firstCost + lengthOf(arg(expr, 0), variables) * laterCost;

    const isSearch = isOperator(expr, 'in') && arg(expr, 1).type.kind === 'list';
    return firstCost + laterCost + (isSearch ? lengthOf(arg(expr, 1), variables) : 1);
  };
  return [costOf(whole), ...variableCosts.values()].some((cost) => cost > COST_LIMIT);
}

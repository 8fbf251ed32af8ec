/** A look-up of the request's own Namespace becomes `namespaceObject`, which the API server has too. */

import { arg, constant, isOperator, TRUE, typed, unnamed } from '../ir/expr.ts';
import { not, rebuild } from '../ir/logic.ts';
import type { Expr } from '../ir/types.ts';
import { NAMESPACE_OBJECT } from '../request.ts';

/** `namespaceObject` lacks some fields of the stored object, such as `kind` and `ownerReferences`. */
const READABLE = ['name', 'labels', 'annotations'];

/** The Rego only gets as far as the look-up if this is defined. The request then has a namespace, and so a `namespaceObject`. */
const OWN_NAMESPACE = /^(?:request|(?:object|oldObject)\.metadata)\.namespace$/;

function pathOf(expr: Expr): string {
  // On DELETE, the object is a choice between the old and the new one.
  const isEither = isOperator(expr, '?') && arg(expr, 1).name === 'oldObject' && arg(expr, 2).name === 'object';
  if (isEither) return 'object';
  if (expr.kind === 'select') return `${pathOf(unnamed(arg(expr, 0)))}.${constant(arg(expr, 1))}`;
  return expr.kind === 'name' ? expr.name : '';
}

function isOwnNamespace(given: Expr): boolean {
  const expr = unnamed(given);
  const isFound = expr.name === 'resource.Find' && constant(arg(expr, 1)) === 'namespaces';
  return isFound && constant(arg(expr, 0)) === 'v1' && OWN_NAMESPACE.test(pathOf(unnamed(arg(expr, 3))));
}

function readsField(expr: Expr, names: readonly string[]): boolean {
  return ['select', 'optional', 'has'].includes(expr.kind) && names.includes(constant(arg(expr, 1)) ?? '');
}

/** Any other use of the Namespace stays a look-up. */
export function withOwnNamespace(expr: Expr): Expr {
  const first = arg(expr, 0);
  const isNullTest = (isOperator(expr, '!=') || isOperator(expr, '==')) && arg(expr, 1).value === null;
  if (isNullTest && isOwnNamespace(first)) return expr.name === '!=' ? TRUE : not(TRUE);
  const metadata = unnamed(first);
  if (readsField(expr, READABLE) && readsField(metadata, ['metadata']) && isOwnNamespace(arg(metadata, 0))) {
    const own = { ...metadata, args: metadata.args.with(0, typed(NAMESPACE_OBJECT, arg(metadata, 0).type)) };
    return { ...expr, args: expr.args.with(0, own) };
  }
  const args = expr.args.map(withOwnNamespace);
  return args.every((part, index) => part === expr.args[index]) ? expr : rebuild(expr, args);
}

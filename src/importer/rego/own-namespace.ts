/**
 * Replaces a look-up of the request's own Namespace with `namespaceObject`, so that an API server can run the policy
 * too. A read of the labels of `data.inventory.cluster.v1.Namespace[input.review.namespace]` ends as
 * `namespaceObject.metadata.labels`.
 */

import { arg, isOperator, stringLiteralOf, TRUE, typed, unnamed } from '../ir/expr.ts';
import { not, rebuild } from '../ir/logic.ts';
import type { IrExpr } from '../ir/types.ts';
import { NAMESPACE_OBJECT } from '../request.ts';

/**
 * The fields of `metadata` that can be read from `namespaceObject`. It lacks some others, such as `ownerReferences`.
 */
const READABLE = ['name', 'labels', 'annotations'];

/**
 * The paths that hold the request's namespace. The Rego only gets as far as the look-up if the path is defined. The
 * request then has a namespace, and so a `namespaceObject`.
 */
const OWN_NAMESPACE = /^(?:request|(?:object|oldObject)\.metadata)\.namespace$/;

/** Writes a chain of field selections as text, such as `object.metadata.namespace`. */
function pathOf(expr: IrExpr): string {
  // On DELETE, the object is a choice between the old and the new one.
  const isEither = isOperator(expr, '?') && arg(expr, 1).name === 'oldObject' && arg(expr, 2).name === 'object';
  if (isEither) return 'object';
  if (expr.kind === 'select') return `${pathOf(unnamed(arg(expr, 0)))}.${stringLiteralOf(arg(expr, 1))}`;
  return expr.kind === 'name' ? expr.name : '';
}

/** Whether the expression is `resource.Find("v1", "namespaces", …, <the request's namespace>)`. */
function isOwnNamespace(given: IrExpr): boolean {
  const expr = unnamed(given);
  const isFound = expr.name === 'resource.Find' && stringLiteralOf(arg(expr, 1)) === 'namespaces';
  return isFound && stringLiteralOf(arg(expr, 0)) === 'v1' && OWN_NAMESPACE.test(pathOf(unnamed(arg(expr, 3))));
}

function readsField(expr: IrExpr, names: readonly string[]): boolean {
  return ['select', 'optional', 'has'].includes(expr.kind) && names.includes(stringLiteralOf(arg(expr, 1)) ?? '');
}

/**
 * Rewrites the reads of `READABLE` fields, and folds the test that the Namespace exists. Any other use stays a look-up.
 */
export function withOwnNamespace(expr: IrExpr): IrExpr {
  const first = arg(expr, 0);
  const isNullTest = (isOperator(expr, '!=') || isOperator(expr, '==')) && arg(expr, 1).value === null;
  if (isNullTest && isOwnNamespace(first)) return expr.name === '!=' ? TRUE : not(TRUE);

  const metadata = unnamed(first);
  if (readsField(expr, READABLE) && readsField(metadata, ['metadata']) && isOwnNamespace(arg(metadata, 0))) {
    const ownMetadata = { ...metadata, args: metadata.args.with(0, typed(NAMESPACE_OBJECT, arg(metadata, 0).type)) };
    return { ...expr, args: expr.args.with(0, ownMetadata) };
  }

  const args = expr.args.map(withOwnNamespace);
  return args.every((part, index) => part === expr.args[index]) ? expr : rebuild(expr, args);
}

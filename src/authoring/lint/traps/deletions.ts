/** A policy that keeps violators out, and by the way keeps the older ones from being deleted. */

import { findComparison, queryExpressions, readPath } from '#compiler/compile';
import type { Expr } from '#engine/cel';
import { type FieldPath, groupResourceText } from '#engine/kubernetes';
import { covering, fieldsRead, listMatchedResources, listNamedResources } from './coverage.ts';
import { hasNodeOutside, isEitherObject } from './operation-tests.ts';
import type { Trap, TrapPolicy } from './trap.ts';

export const blockedDeletion: Trap = {
  code: 'blocks-deletion',
  find: (policy) => {
    const bindings = policy.bindings.filter(({ validationActions }) => validationActions?.includes('Deny'));
    if (bindings.length === 0 || !judgesDeletionsAlike(policy)) return [];

    // A rule only for DELETE, or for UPDATE and DELETE, is meant to protect its objects.
    const denying = { ...policy, bindings };
    const findRule = (one: string): FieldPath | undefined =>
      covering(denying, one, 'CREATE') && covering(denying, one, 'DELETE');
    const [place] = listNamedResources(policy).flatMap((one) => {
      const path = findRule(one);
      return path ? [path] : [];
    });
    if (!place || judgesOnlyUsers(policy)) return [];

    const isNamespaced = listMatchedResources(denying).some(
      (row) => row.namespaced && findRule(groupResourceText(row)),
    );
    return [
      {
        place: [...place, 'operations'],
        message: `the DELETE of an older object that breaks the rule is denied too: ${describeEffect(policy, isNamespaced)}`,
        help: 'match only CREATE and UPDATE, unless the policy is meant to protect such objects',
      },
    ];
  },
};

const USER = ['request.userInfo', 'authorizer'];

/** Without a known namespaced resource, or if the namespace controller may be exempt, it says nothing of the namespace. */
function describeEffect({ query }: TrapPolicy, isNamespaced: boolean): string {
  if (query.reads(...USER)) return 'only a user whom the policy exempts can remove it';
  return isNamespaced ? 'nobody can remove it, and its namespace stays Terminating' : 'nobody can remove it';
}

/** Validations that ask who sends the request, and not what the object has, are meant to protect it. */
function judgesOnlyUsers({ expressions }: TrapPolicy): boolean {
  const variables = expressions.flatMap((expression) =>
    expression.variable ? { name: expression.variable, expression } : [],
  );
  const verdicts = queryExpressions(
    expressions.filter(({ use }) => use === 'validation'),
    variables,
  );
  return verdicts.reads(...USER) && !verdicts.reads('object', 'oldObject');
}

/** A policy that reads only `object` fails on DELETE, which `null-object` reports. */
function judgesDeletionsAlike(policy: TrapPolicy): boolean {
  const isSkipped = (node: Expr): boolean => isEitherObject(node) || isUpdateTest(node);
  if (policy.expressions.some(({ expr }) => hasNodeOutside(expr, isSkipped, asksForOperation))) return false;
  if (policy.query.nodes.some(isEitherObject)) return true;

  // It forbids a whole kind, whatever the object and whoever the user.
  const verdicts = policy.expressions.filter(({ use }) => use !== 'matchCondition');
  return (
    fieldsRead(policy).length === 0 &&
    verdicts.every(({ expr }) => isUpdateTest(expr) || (expr.kind === 'const' && expr.value === false))
  );
}

/** It lets an older violator be updated, and says nothing of its deletion. */
function isUpdateTest(node: Expr): boolean {
  return findComparison(node, 'request.operation', 'UPDATE') === '==';
}

/** An author who writes such a node has thought of deletions. */
function asksForOperation(node: Expr): boolean {
  return (
    readPath(node) === 'request.operation' || ['object', 'oldObject'].some((name) => findComparison(node, name, null))
  );
}

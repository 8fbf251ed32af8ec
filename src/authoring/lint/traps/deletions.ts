/** A policy that keeps violators out, and by the way keeps the older ones from being deleted. */

import { findComparison, readPath } from '#compiler/compile';
import type { Expr } from '#engine/cel';
import { groupResourceText } from '#engine/kubernetes';
import { covering, fieldsRead } from './coverage.ts';
import { hasNodeOutside, isEitherObject } from './operation-tests.ts';
import type { Trap, TrapPolicy } from './trap.ts';

export const blockedDeletion: Trap = {
  code: 'blocks-deletion',
  find: (policy) => {
    const bindings = policy.bindings.filter(({ validationActions }) => validationActions?.includes('Deny'));
    if (bindings.length === 0 || !judgesDeletionsAlike(policy)) return [];

    // A rule only for DELETE, or for UPDATE and DELETE, is meant to protect its objects.
    const denying = { ...policy, bindings };
    const [place] = resourcesOf(policy).flatMap((one) => {
      const path = covering(denying, one, 'CREATE') && covering(denying, one, 'DELETE');
      return path ? [path] : [];
    });
    if (!place) return [];
    return [
      {
        place: [...place, 'operations'],
        message:
          'the DELETE of an older object that breaks the rule is denied too: nobody can remove it, and its namespace stays Terminating',
        help: 'match only CREATE and UPDATE, unless the policy is meant to protect such objects',
      },
    ];
  },
};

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

/** As `covering` takes them. */
function resourcesOf({ spec }: TrapPolicy): readonly string[] {
  const named = (spec.matchConstraints?.resourceRules ?? []).flatMap(({ apiGroups = [], resources = [] }) =>
    apiGroups.flatMap((group) => resources.map((entry) => ({ group, resource: entry.replace(/\/\*$/, '') }))),
  );
  return named.filter(({ resource }) => !resource.includes('/')).map(groupResourceText);
}

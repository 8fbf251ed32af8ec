/**
 * Warns of `authorizer` checks that can miss a user's rights. It is for a managed cluster with snapshots: a snapshot
 * has the RBAC objects, but not the rights that the provider's IAM grants.
 */

import { queryExpressions } from '#compiler/compile/expressions/queries.ts';
import type { Routing } from '#compiler/webhook';
import { constantString, type Expr } from '#engine/cel';
import type { Diagnostic } from '#engine/diagnostics';
import { allPolicies, type CompiledPolicies, type CompiledPolicy, expressionsOf, type Phase } from '#engine/policy';
import { type AccessCheck, accessChecksIn, carriedChecksOf, policiesOfEntry } from '#engine/webhook';
import { scopeOf } from '#runtime/facts';

/**
 * Returns a warning for each policy with an `authorizer` check that its webhook does not carry. A carried check is one
 * that the API server answers itself, with all its authorizers. Any other is answered from the RBAC objects in the
 * snapshot.
 */
export function accessWarnings({ entries, lacks }: Routing, view: CompiledPolicies): readonly Diagnostic[] {
  if (!scopeOf(view).access) return [];

  // `lacks` says what the cluster's version of Kubernetes cannot evaluate in a webhook. An entry may carry only the
  // first checks of a policy, so their number counts.
  const inexact = entries.flatMap(({ phase, name, carried = [] }) => {
    const { validating, mutating } = policiesOfEntry(view, phase, name);
    return allPolicies({ validating, mutating }).filter(
      (policy) => !carriesAllChecks(policy, phase, carriedChecksOf(policy, lacks).slice(0, carried.length)),
    );
  });

  return [...new Set(inexact.map(({ name }) => name))].map((name) => ({
    severity: 'warning',
    code: 'unknown-right',
    message: `the webhooks cannot answer each \`authorizer\` check of \`${name}\`, so rights from the provider's IAM do not count for it, and a request that needs one can be denied`,
    help: 'grant that right by RBAC, use live facts, or rewrite the check: docs/guides/facts.md#access-checks',
  }));
}

/** Whether each call of `check` in a policy is among the `carried` ones, so that none is left to RBAC. */
function carriesAllChecks(policy: CompiledPolicy, phase: Phase, carried: readonly AccessCheck[]): boolean {
  const isCarried = (check: AccessCheck): boolean =>
    carried.some((other) => JSON.stringify(check) === JSON.stringify(other));

  const calls = queryExpressions(expressionsOf(policy)).nodes.filter(
    (node) => node.kind === 'call' && node.name === 'check',
  );
  return calls.every((call) => accessChecksIn(printChain(call), phase).some(isCarried));
}

/** Prints a chain of fields and methods, as in `authorizer.path('/a').check('get')`. Anything else becomes `?`. */
function printChain(node: Expr): string {
  if (node.kind === 'ident') return node.name;
  if (node.kind === 'select') return `${printChain(node.operand)}.${node.field}`;
  if (node.kind === 'call' && node.target)
    return `${printChain(node.target)}.${node.name}(${node.args.map(printChain).join(', ')})`;

  const text = constantString(node);
  return text === undefined ? '?' : JSON.stringify(text);
}

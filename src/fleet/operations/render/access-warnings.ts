/** Says beforehand which policies of a managed cluster ask `authorizer` in a way that only RBAC can answer. */
import type { Routing } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import { carriesAllChecks, policiesOfEntry } from '#engine/webhook';
import { scopeOf } from '#runtime/facts';

/**
 * Returns a warning for each policy with an `authorizer` check that its webhook does not carry. A carried check is one
 * that the API server answers itself, with all its authorizers. Any other is answered from the RBAC objects in the
 * snapshot.
 */
export function accessWarnings({ entries, lacks }: Routing, view: CompiledPolicies): readonly Diagnostic[] {
  if (!scopeOf(view).access) return [];

  const inexact = entries.flatMap(({ phase, name, carried = [] }) => {
    const { validating, mutating } = policiesOfEntry(view, phase, name);
    return [...validating, ...mutating].filter((policy) => !carriesAllChecks(policy, lacks, carried.length));
  });

  return [...new Set(inexact.map(({ name }) => name))].map((name) => ({
    severity: 'warning',
    code: 'unknown-right',
    message: `the webhooks cannot answer each \`authorizer\` check of \`${name}\`, so rights from the provider's IAM do not count for it, and a request that needs one can be denied`,
    help: 'grant that right by RBAC, use live facts, or rewrite the check: docs/guides/facts.md#access-checks',
  }));
}

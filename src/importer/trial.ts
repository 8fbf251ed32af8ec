/** Adapts an import for `--warn`: a trial beside the old engine, which goes on enforcing. */

import { type JsonObject, valueAt } from '#engine/values';
import type { Entry } from './entry.ts';
import { isMutatingPolicy } from './native.ts';
import { withActions } from './write.ts';

/** Returns the entry without its mutations, and with bindings that warn and audit instead of denying. */
export function forTrial(entry: Entry): Entry {
  if (entry.policies.some(isMutatingPolicy)) {
    const policies = entry.policies.filter((policy) => !isMutatingPolicy(policy));
    const note = 'not written with --warn: a mutation cannot warn, and would be applied twice';
    const notes = policies.length === 0 ? [note] : [...entry.notes, `its mutating policy is ${note}`];
    return forTrial({ ...entry, policies, notes });
  }
  const asWarning = (binding: JsonObject): JsonObject =>
    String(valueAt(binding, 'spec', 'validationActions')).includes('Deny')
      ? withActions(binding, ['Warn', 'Audit'])
      : binding;
  return {
    ...entry,
    policies: entry.policies.map((policy) => ({ ...policy, bindings: policy.bindings.map(asWarning) })),
  };
}

/** Adapts an import for `--warn`: a trial beside the old engine, which goes on enforcing. */

import { editAt, type JsonObject, objectAt, objectsAt, stringAt, stringsAt, withMember } from '#engine/values';
import type { ImportEntry } from './entry.ts';
import { isMutatingPolicy, type NativePolicy } from './native.ts';
import { withActions } from './write.ts';

/** Returns the entry without its mutations, and with bindings that warn and audit instead of denying. */
export function forTrial(entry: ImportEntry): ImportEntry {
  if (entry.policies.some(isMutatingPolicy)) {
    const policies = entry.policies.filter((policy) => !isMutatingPolicy(policy));
    const note = 'not written with --warn: a mutation cannot warn, and would be applied twice';
    const notes = policies.length === 0 ? [note] : [...entry.notes, `its mutating policy is ${note}`];
    return forTrial({ ...entry, policies, notes });
  }
  return { ...entry, policies: entry.policies.map(withoutDenials) };
}

/**
 * k8s: whatever a binding's actions are, it denies for a missing param, and under `failurePolicy: Fail` also for an
 * error in an audit annotation, and for params that it cannot look for, such as those of a kind that is not served.
 */
function withoutDenials(native: NativePolicy): NativePolicy {
  const paramKind = stringAt(native.policy, 'spec', 'paramKind', 'kind');
  const namesNamespace = native.bindings.every((binding) => stringAt(binding, 'spec', 'paramRef', 'namespace') !== '');
  const canLookForParams = paramKind === '' || (paramKind === 'ConfigMap' && namesNamespace);

  const policy = editAt(native.policy, ['spec'], (spec) => {
    // A policy needs a validation or an audit annotation.
    const hasValidations = objectsAt(spec, 'validations').length > 0;
    if (canLookForParams && hasValidations) return withMember(spec, 'auditAnnotations', undefined);
    return { ...spec, failurePolicy: 'Ignore' };
  });
  return { ...native, policy, bindings: native.bindings.map(asWarning) };
}

function asWarning(binding: JsonObject): JsonObject {
  const denies = stringsAt(binding, 'spec', 'validationActions').includes('Deny');
  const warning = denies ? withActions(binding, ['Warn', 'Audit']) : binding;
  if (!objectAt(binding, 'spec', 'paramRef')) return warning;
  return editAt(warning, ['spec', 'paramRef'], (paramRef) => ({ ...paramRef, parameterNotFoundAction: 'Allow' }));
}

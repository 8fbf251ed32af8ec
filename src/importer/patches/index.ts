/** What the import does to a mutating policy after it is translated. */
import { compilePolicies } from '#compiler/compile';
import { manifestOf } from '#compiler/manifest';
import { type JsonObject, objectAt, objectsAt } from '#engine/values';
import type { Entry } from '../entry.ts';
import { unique } from '../kinds.ts';
import { isMutatingPolicy } from '../native.ts';
import { withNeedsPatch } from './needs-patch.ts';
import { withOtherVersions } from './other-versions.ts';
import { withoutVainPatches } from './vain-patches.ts';

export function withPatchesChecked(entry: Entry): Entry {
  const notes = [...entry.notes];
  const policies = entry.policies.map((one) => {
    if (!isMutatingPolicy(one)) return one;
    // The variable comes first: it cannot look into the filter that skips a patch.
    const translated = withOtherVersions(objectAt(one.policy, 'spec') ?? {}, (text) => notes.push(text));
    const promising = withNeedsPatch(translated);
    const isUsable = promising === translated || lastVariableCompiles({ ...one.policy, spec: promising });
    const spec = withoutVainPatches(isUsable ? promising : translated, (text) => notes.push(text));
    return { ...one, policy: { ...one.policy, spec } };
  });
  return { ...entry, policies, notes: unique(notes) };
}

/** The variable only saves calls, so a type error in it must not cost the whole policy. */
function lastVariableCompiles(policy: JsonObject): boolean {
  const field = `spec.variables[${objectsAt(objectAt(policy, 'spec'), 'variables').length - 1}].expression`;
  const { diagnostics } = compilePolicies(manifestOf(policy).documents);
  return !diagnostics.some((one) => one.severity === 'error' && one.field === field);
}

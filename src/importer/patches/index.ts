/** What the import does to a mutating policy after it is translated. */
import { compilePolicies } from '#compiler/compile';
import { manifestOf } from '#compiler/manifest';
import { type JsonObject, objectAt, objectsAt } from '#engine/values';
import type { ImportEntry } from '../entry.ts';
import { unique } from '../kinds.ts';
import { isMutatingPolicy } from '../native.ts';
import { withNeedsPatch } from './needs-patch.ts';
import { withNamedVersionsOnly, withOtherVersions } from './other-versions.ts';
import { withoutVainPatches } from './vain-patches.ts';

/**
 * Gives each mutating policy of an entry its versions and `posternNeedsPatch`, and skips its patches of missing fields.
 */
export function withPatchesChecked(entry: ImportEntry): ImportEntry {
  const notes = [...entry.notes];
  const note = (text: string): void => void notes.push(text);
  const isGatekeeper = entry.source.manifest.apiVersion.startsWith('mutations.gatekeeper.sh/');

  const policies = entry.policies.map((native) => {
    if (!isMutatingPolicy(native)) return native;

    const translated = objectAt(native.policy, 'spec') ?? {};
    const versioned = isGatekeeper ? withNamedVersionsOnly(translated) : withOtherVersions(translated, note);
    // The variable comes first: it cannot look into the filter that skips a patch.
    const withVariable = withNeedsPatch(versioned);
    const isUsable = withVariable === versioned || lastVariableCompiles({ ...native.policy, spec: withVariable });
    const spec = withoutVainPatches(isUsable ? withVariable : versioned, note);
    return { ...native, policy: { ...native.policy, spec } };
  });
  return { ...entry, policies, notes: unique(notes) };
}

/** The variable only saves calls, so a type error in it must not cost the whole policy. */
function lastVariableCompiles(policy: JsonObject): boolean {
  const field = `spec.variables[${objectsAt(objectAt(policy, 'spec'), 'variables').length - 1}].expression`;
  const { diagnostics } = compilePolicies(manifestOf(policy).documents);
  return !diagnostics.some((diagnostic) => diagnostic.severity === 'error' && diagnostic.field === field);
}

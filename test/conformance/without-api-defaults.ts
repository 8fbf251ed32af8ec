/** Policies for an engine that adds no defaults of the API after a mutation, like the program that made the vectors. */
import type { StoredNative } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';

/** A copy, as it would come out of a bundle. */
export function withoutApiDefaults(compiled: CompiledPolicies): CompiledPolicies {
  return JSON.parse(JSON.stringify({ ...compiled, nativeTypes: withoutDefaults(compiled.nativeTypes) }));
}

function withoutDefaults({ types, ...rest }: StoredNative): StoredNative {
  return { ...rest, types: types.map((type) => (typeof type === 'object' && 'g' in type ? { ...type, d: {} } : type)) };
}

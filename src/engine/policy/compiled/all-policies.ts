import type { CompiledPolicies, CompiledPolicy } from './format.ts';

/** Lists the validating policies, and then the mutating ones. */
export function allPolicies(compiled: Pick<CompiledPolicies, 'validating' | 'mutating'>): CompiledPolicy[] {
  return [...compiled.validating, ...compiled.mutating];
}

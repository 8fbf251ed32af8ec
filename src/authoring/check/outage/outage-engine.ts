/** An engine that acts like the API server while the function does not answer. */
import { refusingPolicies, type WebhookConfiguration } from '#compiler/webhook';
import type { CompiledMutatingPolicy, CompiledPolicies } from '#engine/policy';
import { type Engine, loadEngine } from '#runtime/admission';

export interface OutageEngine {
  readonly engine: Engine;
  /** The policies that it runs. */
  readonly enginePolicies: CompiledPolicies;
}

/**
 * The engine first applies the native `copies` of mutations. In each phase, it then denies the requests that would be
 * sent to a webhook that fails closed.
 */
export function asEngine(
  configurations: readonly WebhookConfiguration[],
  copies: readonly CompiledMutatingPolicy[],
  compiled: CompiledPolicies,
): OutageEngine {
  const ofMutation = refusingPolicies(configurations, 'mutate');
  const ofValidation = refusingPolicies(configurations, 'validate');
  const patching = loadEngine({ ...compiled, mutating: copies, validating: [] });
  const refusing = {
    mutate: loadEngine({ ...compiled, mutating: [], validating: ofMutation }),
    validate: loadEngine({ ...compiled, mutating: [], validating: ofValidation }),
  };

  const admit: Engine['admit'] = (phase, request, facts, work) => {
    if (phase === 'validate' || copies.length === 0) return refusing[phase].admit('validate', request, facts, work);

    const patched = patching.admit('mutate', request, facts, work);
    if (patched.kind !== 'outcome' || !patched.verdict.allowed) return patched;

    const called = refusing.mutate.admit('validate', { ...request, object: patched.object ?? null }, facts, work);
    return called.kind === 'outcome' && called.verdict.allowed && !called.undecided ? patched : called;
  };
  return {
    engine: { admit },
    enginePolicies: { ...compiled, mutating: copies, validating: [...ofMutation, ...ofValidation] },
  };
}

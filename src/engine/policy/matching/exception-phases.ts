/** An exception names validating policies in `policies` and mutating ones in `mutations`, because the two can share a name. */
import type { CompiledException } from '../compiled/format.ts';
import type { Phase } from '../outcome.ts';

/**
 * The exceptions that name policies of a phase, each with those names in `policies`. So the code that matches
 * exceptions serves both phases. Only those of the mutating phase keep `mutations`.
 */
export function exceptionsInPhase(
  exceptions: readonly CompiledException[],
  phase: Phase,
): readonly CompiledException[] {
  return exceptions.flatMap((exception) => {
    if (!exception.mutations) return phase === 'validate' ? exception : [];

    const { mutations, ...rest } = exception;
    if (phase === 'mutate') return { ...exception, policies: mutations };
    return rest.policies.length > 0 ? rest : [];
  });
}

/** Whether an exception names a compiled policy of either phase. */
export function namesPolicy(
  { policies, mutations = [] }: CompiledException,
  policy: { readonly name: string },
): boolean {
  return ('mutations' in policy ? mutations : policies).includes(policy.name);
}

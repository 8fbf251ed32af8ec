/** Decides what the second pass runs again (API server: plugin/policy/mutating/reinvocationcontext.go). */
import type { Invocation } from './find-invocations.ts';

/** Tracks which mutations must run again. It is kept from the first pass to the second. */
export interface Reinvocation {
  /** Notes that an invocation ran, which callers must do. Only those with reinvocationPolicy IfNeeded can run again. */
  ran(invocation: Invocation): void;
  /** Notes that the object changed, which callers must do: what ran before has to run again. */
  objectChanged(): void;
  /** Whether the second pass has to run an invocation. */
  isRequired(invocation: Invocation): boolean;
}

export function reinvocation(): Reinvocation {
  /** By binding and name of the param: how often the object had changed when it first ran. */
  const firstRuns = new Map<Invocation['binding'], Map<string | undefined, number>>();
  let changes = 0;
  return {
    ran: ({ loaded, binding, paramName }) => {
      if (loaded.policy.reinvocationPolicy !== 'IfNeeded') return;
      const runs = firstRuns.get(binding) ?? new Map();
      if (!runs.has(paramName)) firstRuns.set(binding, runs.set(paramName, changes));
    },
    objectChanged: () => {
      changes += 1;
    },
    isRequired: ({ binding, paramName }) => (firstRuns.get(binding)?.get(paramName) ?? changes) < changes,
  };
}

/** Finds the mutations whose match conditions say when a patch is needed, so that an outage refuses only such objects. */
import { type CompiledMutatingPolicy, type CompiledPolicies, declaresNeedsPatch } from '#engine/policy';
import { memoFor, once, stringifyJson } from '#engine/values';
import { createMutationTrials } from './mutation-trials.ts';
import { readsNamespace } from './trial-namespaces.ts';

/** The clusters of a fleet mostly have the same policies and params. */
const results = memoFor<boolean>();

/**
 * Returns a test of whether a mutation says when it is needed: by `NEEDS_PATCH`, or by match conditions that a trial has
 * seen false after its patch. Those of a mutation that reads the namespace do not count, because a match condition
 * cannot see a namespace that needs no patch.
 */
export function sayingWhenNeeded(view: CompiledPolicies): (policy: CompiledMutatingPolicy) => boolean {
  const trials = once(() => createMutationTrials({ ...view, activeExceptions: [] }));

  return (policy) => {
    if (declaresNeedsPatch(policy)) return true;
    if (policy.matchConditions.length === 0 || readsNamespace(policy)) return false;

    const params = view.params.filter(({ kind }) => kind === policy.paramKind?.kind);
    return results(policy, stringifyJson(params), () => trials().resultOf(policy) === 'done');
  };
}

/**
 * Keeps a mutation with `failurePolicy: Fail` from being skipped in a call that fails open.
 *
 * Such a call is followed by a *guard*: a webhook that fails closed, and gets each request that still needs a patch of
 * a `Fail` policy. If one of those cannot be decided, a later mutation's patch could make it look done, as a default
 * for the same field does. So the pass ends at its turn, and the guard tests the object that the policy would have seen.
 */
import type { LoadedMutatingPolicy } from '../compiled/policy-set.ts';
import { candidatePolicies, type Dispatch } from '../evaluation/dispatch.ts';
import type { Skipped } from '../outcome.ts';
import type { Invocation } from './find-invocations.ts';
import { mayPatch } from './may-patch.ts';
import type { VersionedObject } from './versioned-object.ts';

/** Says that a guard follows the call. */
export interface Guard {
  /** Bindings that count as undecided, although the facts would decide them. */
  readonly undecided: readonly Skipped[];
}

/** Whether the pass must end before this invocation, which would get `target`. Ask for each invocation, in order. */
export type EndsPass = (next: Invocation, target: VersionedObject) => boolean;

/** Returns `undefined` if nothing can end the pass. Call it after the invocations have been found. */
export function passEnder(dispatch: Dispatch): EndsPass | undefined {
  const { isGuarded, skipped } = dispatch;
  if (!isGuarded || skipped.length === 0) return undefined;

  const policies = candidatePolicies(dispatch, dispatch.set.mutating);
  const undecidedBindings = ({ policy }: LoadedMutatingPolicy) =>
    policy.failurePolicy === 'Ignore'
      ? []
      : policy.bindings.filter(({ name }) =>
          skipped.some(({ policy: policyName, binding = name }) => policyName === policy.name && binding === name),
        );

  let passedCount = 0;
  return (next, target) => {
    const reachedCount = policies.indexOf(next.loaded) + 1;
    const reached = policies.slice(passedCount, reachedCount);
    passedCount = reachedCount;

    return reached.some((loaded) =>
      undecidedBindings(loaded).some((binding) => mayPatch(dispatch, { loaded, binding, as: next.as }, target)),
    );
  };
}

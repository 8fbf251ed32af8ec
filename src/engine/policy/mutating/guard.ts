/**
 * Keeps a mutation with `failurePolicy: Fail` from being skipped in a call that fails open.
 *
 * Such a call is followed by a *guard*: a webhook that fails closed, and refuses the request if the call has failed.
 * The guard cannot stand in for a `Fail` policy that the call leaves undecided: a later patch can make its conditions
 * false, and the API server may not call it at all, as after a reinvocation. So if such a policy might patch the object
 * that it would have seen, the request has no partial outcome, and the function denies it.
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

/** A point in the pass: before the policy `loaded`, or without one at the end. `as` is the version of the object there. */
type Place = Pick<Invocation, 'as'> & Partial<Pick<Invocation, 'loaded'>>;

/** Whether an undecided `Fail` policy since the last place might patch `target`. Ask for each place, in order. */
export type MissesPatch = (place: Place, target: VersionedObject) => boolean;

/** Returns `undefined` if no patch can be missed. Call it after the invocations have been found. */
export function missedPatchTest(dispatch: Dispatch): MissesPatch | undefined {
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
    const reachedCount = next.loaded ? policies.indexOf(next.loaded) + 1 : policies.length;
    const reached = policies.slice(passedCount, reachedCount);
    passedCount = reachedCount;

    return reached.some((loaded) =>
      undecidedBindings(loaded).some((binding) => mayPatch(dispatch, { loaded, binding, as: next.as }, target)),
    );
  };
}

/**
 * Finds what the mutating phase has to run: one invocation for each param of each binding that applies to the request (API
 * server: plugin/policy/generic/policy_dispatcher.go Dispatch).
 */
import type { CompiledBinding } from '../compiled/format.ts';
import type { LoadedMutatingPolicy } from '../compiled/policy-set.ts';
import { candidatePolicies, type Dispatch, namespaceFor } from '../evaluation/dispatch.ts';
import { isInability } from '../facts/needs.ts';
import { matchPolicy } from '../matching/match-policy.ts';
import type { MatchedAs } from '../matching/match-request.ts';
import { type Param, paramName } from '../matching/params.ts';
import type { PolicyError } from './policy-errors.ts';

export interface Invocation {
  readonly loaded: LoadedMutatingPolicy;
  readonly binding: CompiledBinding;
  readonly as: MatchedAs;
  readonly param: Param;
  /** The param's name, as `paramName` gives it. */
  readonly paramName: string | undefined;
}

/** Configuration errors are added to `errors`. */
export function findInvocations(dispatch: Dispatch, errors: PolicyError[]): readonly Invocation[] {
  const invocations: Invocation[] = [];
  for (const loaded of candidatePolicies(dispatch, dispatch.set.mutating)) {
    const { name: policy, failurePolicy } = loaded.policy;
    const visitor = {
      misconfigured: (message: string, binding?: string): void => {
        const text = `failed to configure ${binding === undefined ? 'policy' : 'binding'}: ${message}`;
        dispatch.trace({ policy, binding }).failed(text, failurePolicy === 'Ignore');
        if (failurePolicy !== 'Ignore') errors.push({ policy, binding, message: text });
      },
      applies: (binding: CompiledBinding, as: MatchedAs, params: readonly Param[]): void => {
        // Asked for here, so that an unknown namespace leaves only the bindings undecided that read it.
        if (loaded.readsNamespace && params.length > 0) dispatch.collector.attempt(() => namespaceFor(dispatch, true));
        for (const param of params) invocations.push({ loaded, binding, as, param, paramName: paramName(param) });
      },
      attempt: ({ name }: CompiledBinding, part: () => void): void => attempt(dispatch, policy, name, part),
    };
    attempt(dispatch, policy, undefined, () => matchPolicy(dispatch, loaded, visitor));
  }
  return invocations;
}

/** Matches a binding, or a whole policy. One that cannot be decided is skipped from then on. */
function attempt(
  { collector, skipped }: Dispatch,
  policy: string,
  binding: string | undefined,
  part: () => void,
): void {
  if (skipped.some((one) => one.policy === policy && one.binding === binding)) return;
  try {
    collector.attempt(part);
  } catch (cause) {
    if (!isInability(cause)) throw cause;
    skipped.push({ policy, binding, cause });
  }
}

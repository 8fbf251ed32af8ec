/** Finds the policies that are known to refuse compliant requests too. */
import {
  type Cause,
  findCertainFailure,
  findCertainFailures,
  policyText,
} from '#compiler/compile/warnings/certain-failures.ts';
import { InputError } from '#engine/diagnostics';
import type { Labels } from '#engine/kubernetes';
import { allPolicies, type CompiledPolicies, viewOf } from '#engine/policy';
import { canonicalJson } from '#runtime/bundle';
import type { Objection } from './guards.ts';
import { isBuiltIn, listMatchedRequests } from './matched-requests.ts';

export interface FailingPolicy {
  readonly policy: string;
  /** The cause, and the fix if one is known. */
  readonly reason: string;
  /** Its cause and its rules as a text, which a rename leaves as it is. */
  readonly fault: string;
  /** False if it is only for custom resources, which a cluster can lack. */
  readonly hasBuiltInResource: boolean;
}

/**
 * Returns the policies that always fail in a cluster with one of these sets of labels. Without any set, it assumes a
 * cluster without labels.
 */
export function findFailures(compiled: CompiledPolicies, labelSets: readonly Labels[]): readonly FailingPolicy[] {
  // Most bundles have no such policy, and then need no views.
  if (findCertainFailures(compiled).size === 0) return [];

  const selected = keepBindingsFor(labelSets.length > 0 ? labelSets : [{}], compiled);
  return allPolicies(selected).flatMap((policy) => {
    const cause = findCertainFailure(policy, selected);
    const requests = cause ? listMatchedRequests(policy, policy.bindings) : [];
    if (!cause || requests.length === 0) return [];

    return {
      policy: policyText(policy),
      reason: reasonOf(cause),
      fault: canonicalJson([cause.message, policy.matchConstraints?.resourceRules ?? []]),
      hasBuiltInResource: requests.some(isBuiltIn),
    };
  });
}

/** Returns those of `failures` that are not `known`, by the same name or by one that is gone. */
export function newFailures(
  failures: readonly FailingPolicy[],
  known: readonly FailingPolicy[],
): readonly FailingPolicy[] {
  const gone = known.filter(({ policy }) => !failures.some((failure) => failure.policy === policy));

  return failures.filter(
    ({ policy, fault }) =>
      !known.some((other) => other.policy === policy) && !gone.some((other) => other.fault === fault),
  );
}

/** Objects to `failures`, unless there is none. */
export function failureObjection(failures: readonly FailingPolicy[]): Objection | undefined {
  const lines = failures.map(
    ({ policy, reason }) => `${policy} would refuse every request that it applies to, because ${reason}`,
  );
  return lines.length === 0 ? undefined : { warning: lines.join('\n'), error: failureError(lines) };
}

/** Builds the error that stops a command for such policies. */
export function failureError(lines: readonly string[]): InputError {
  return new InputError(`nothing was published: ${lines.join('\n')}\nTo publish anyway, add \`--allow-failing\``);
}

/** Formats a cause and its fix. */
export function reasonOf({ message, help }: Cause): string {
  return help ? `${message}; ${help}` : message;
}

/** Drops the bindings whose selector matches none of the sets of labels. */
function keepBindingsFor(labelSets: readonly Labels[], compiled: CompiledPolicies): CompiledPolicies {
  const views = labelSets.map((labels) => viewOf(compiled, { labels }));

  const narrow = <Phase extends 'validating' | 'mutating'>(phase: Phase) => {
    const used = new Set(
      views.flatMap((view) => view[phase].flatMap(({ bindings }) => bindings.map(({ name }) => name))),
    );
    return <Policy extends CompiledPolicies[Phase][number]>(policy: Policy): Policy => ({
      ...policy,
      bindings: policy.bindings.filter(({ name }) => used.has(name)),
    });
  };
  return {
    ...compiled,
    validating: compiled.validating.map(narrow('validating')),
    mutating: compiled.mutating.map(narrow('mutating')),
  };
}

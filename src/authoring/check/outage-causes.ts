/**
 * Says why an *outage*, a time in which the function does not answer, refuses an object that the function admits, and
 * what to do about it. outage.ts finds such objects, and collects the `Evidence` by judging them in other ways.
 */
import { someOf } from '#authoring/output';
import { compileExpression } from '#compiler/compile';
import { outageInPhase, outageOf, type Routing } from '#compiler/webhook';
import type { CompiledPolicies, Phase } from '#engine/policy';
import type { ObjectFinding } from './results.ts';

export interface Cause {
  readonly reason: string;
  readonly fix: string;
}

/** The bindings that send compliant requests to a webhook that fails closed, by phase. */
interface UnfilteredBindings {
  readonly mutating: readonly string[];
  readonly validating: readonly string[];
}

export const OLD_WEBHOOKS: Cause = {
  reason: "the cluster's webhooks were made for other policies or exceptions than these",
  fix: 'run `postern sync`; with `--out`, also apply its files',
};

/** Lists the bindings for which an outage refuses all requests, and not only violators. */
export function unfilteredBindings(routing: Routing, compiled: CompiledPolicies): UnfilteredBindings {
  const namesIn = (phase: Phase): readonly string[] => outageInPhase(phase, routing, compiled, []).refusesAll;
  return { mutating: namesIn('mutate'), validating: namesIn('validate') };
}

/** What `explainRefusal` needs to know of an object that an outage refuses. */
export interface Evidence {
  /** The finding that denies the object if no mutation runs, as in an outage. */
  readonly violation: ObjectFinding | undefined;
  /** A finding that denies the object for some users, even with the mutations. */
  readonly writerFinding: ObjectFinding | undefined;
  /** The policies whose violators an outage refuses, and whose rules and selectors match it. */
  readonly applying: readonly string[];
  /** The bindings of `UnfilteredBindings.validating` whose rules and selectors match it. */
  readonly unfiltered: readonly string[];
}

/**
 * Reduces the validating policies so that each binding that fails closed warns about every request that it selects,
 * whatever the exceptions. Judging an object by the result shows which of those bindings apply to it.
 */
export function warningOnEveryMatch(routing: Routing, compiled: CompiledPolicies): CompiledPolicies {
  const { refusesViolators, refusesAll } = outageOf(routing, compiled, []);
  const closing = new Set([...refusesViolators, ...refusesAll]);

  const result = compileExpression('false', 'validation', { params: false, variables: [] });
  if (!result.ok) throw new Error(result.error);
  const validations = [{ expression: { source: 'false', code: result.code, type: result.typeText } }];

  const validating = compiled.validating.map(({ name, matchConstraints = {}, failurePolicy, bindings }) => ({
    name,
    matchConstraints,
    failurePolicy,
    validations,
    matchConditions: [],
    variables: [],
    auditAnnotations: [],
    bindings: bindings
      .filter((binding) => closing.has(binding.name))
      .map(({ paramRef: _, ...binding }) => ({ ...binding, validationActions: ['Warn' as const] })),
  }));
  return { ...compiled, validating, mutating: [], exceptions: [], activeExceptions: [] };
}

const TOO_LARGE = 'it is too large for the prefilter to judge';

/**
 * Explains why an outage refuses an object, and how to fix that. The first cause that fits wins. `refusal` is the
 * finding of the policy that stands for a webhook, whose name begins with the webhook's phase.
 */
export function explainRefusal(
  refusal: ObjectFinding,
  { violation, writerFinding, applying, unfiltered }: Evidence,
  { hasPrefilter, mutating, validating }: UnfilteredBindings & { readonly hasPrefilter: boolean },
): Cause {
  if (violation)
    return {
      reason: `it complies only through a patch of postern; without it, ${violation.policy} says: ${violation.message}`,
      fix: 'write what the patch adds into the manifest, or give the workload an exception',
    };

  if (!hasPrefilter)
    return {
      reason: '`failClosed` is set, and without a prefilter each request that a policy matches needs the function',
      fix: 'set `prefilter: true`, or unset `failClosed`',
    };

  if (refusal.policy.startsWith('mutate')) {
    const reason = 'a mutating policy must see it, and `failClosed` is set';
    const fix =
      'write what the patch adds into the manifest (`postern check --explain` shows it), or unset `failClosed`';
    if (mutating.length === 0)
      return { reason, fix: `${fix}. If no policy changes the object, ${TOO_LARGE}: make it smaller` };
    const names = someOf(mutating, 'bindings');
    return { reason, fix: `${fix}. Each request is sent for ${names}: see \`posternNeedsPatch\` and \`postern lint\`` };
  }

  if (writerFinding && applying.includes(writerFinding.policy))
    return {
      reason: `its writer is not known, and ${writerFinding.policy} ${writerFinding.message}`,
      fix: 'check again with --as and the user who writes it',
    };

  // Each closed binding is filtered. The only cause left is that the prefilter sends what is too costly to evaluate.
  if (validating.length === 0)
    return {
      reason: TOO_LARGE,
      fix: `make it smaller, or give the workload an exception without \`checks\` or \`containers\` for these policies: ${applying.join(', ')}`,
    };

  // If a binding's selectors did not fit into the webhook's conditions, it also gets requests that it does not select.
  // So if no binding selects this object, any of them can be the cause.
  const suspects = unfiltered.length > 0 ? unfiltered : validating;
  return {
    reason: `only the function can decide it: \`failClosed\` is set, and the prefilter cannot judge ${someOf(suspects, 'bindings')}`,
    fix: '`postern lint` says why; give such a policy `failurePolicy: Ignore`, or unset `failClosed`',
  };
}

/**
 * Says why an *outage*, a time in which the function does not answer, refuses an object that the function admits, and
 * what to do about it. find-refusals.ts finds such objects, and evidence.ts collects the `RefusalEvidence`.
 */
import { sayingWhenNeeded } from '#authoring/lint';
import { someOf } from '#authoring/output';
import { compileExpression } from '#compiler/compile';
import { MUTATING_COPIES_SINCE } from '#compiler/native';
import { UNFILTERED_PREFIX } from '#compiler/prefilter';
import { LEFT_OUT_FIX, outageInPhase, type Routing } from '#compiler/webhook';
import type { CompiledMutatingPolicy, CompiledPolicies, Phase } from '#engine/policy';
import type { ObjectFinding } from '../results.ts';

export interface Cause {
  readonly reason: string;
  readonly fix: string;
}

/** The bindings that send compliant requests to a webhook that fails closed, by phase. */
type UnfilteredBindings = Readonly<Record<Phase, readonly string[]>>;

export const OLD_WEBHOOKS: Cause = {
  reason: "the cluster's webhooks were made for other policies or exceptions than these",
  fix: 'run `postern sync`; with `--out`, also apply its files',
};

/** Adds to a fix that native copies of these mutations would get the object through. */
export function withCopyFix(cause: Cause, mutations: readonly string[]): Cause {
  if (mutations.length === 0) return cause;

  const annotation = `give ${mutations.join(', ')} the annotation \`postern/native: "true"\``;
  return { ...cause, fix: `${cause.fix}. From Kubernetes 1.${MUTATING_COPIES_SINCE}, you can instead ${annotation}` };
}

/** Lists the bindings for which an outage refuses all requests, and not only violators. */
export function listUnfilteredBindings(routing: Routing, compiled: CompiledPolicies): UnfilteredBindings {
  const mutations = { saysWhenNeeded: sayingWhenNeeded(compiled) };
  const namesIn = (phase: Phase): readonly string[] =>
    outageInPhase(phase, routing, compiled, [], mutations).refusesAll;
  return { mutate: namesIn('mutate'), validate: namesIn('validate') };
}

/** What `explainRefusal` needs to know of an object that an outage refuses. */
export interface RefusalEvidence {
  /** The phase of the webhook that refuses it. `applying` and `unfiltered` are about that phase. */
  readonly phase: Phase;
  /** The finding that denies the object if no mutation runs, as in an outage. */
  readonly violation: ObjectFinding | undefined;
  /** A finding that denies the object for some users, even with the mutations. */
  readonly writerFinding: ObjectFinding | undefined;
  /** The policies whose violators an outage refuses, and whose rules and selectors match it. */
  readonly applying: readonly string[];
  /** Those of the `UnfilteredBindings` that match it. */
  readonly unfiltered: readonly string[];
  /** Those of `applying` that keep a check out of the prefilter. */
  readonly partlyFiltered: readonly string[];
  /** The exceptions that exempt it, and that the prefilter has left out. */
  readonly leftOut: readonly string[];
}

/** Lists the validating policies with a variable that their author has left to the function. */
export function listPartlyFiltered({ validating }: CompiledPolicies): readonly string[] {
  const partly = validating.filter(({ variables }) => variables.some(({ name }) => name.startsWith(UNFILTERED_PREFIX)));
  return partly.map(({ name }) => name);
}

/**
 * Turns the policies of a phase into validations, so that each binding that fails closed warns about every request that
 * it matches, whatever the exceptions. Judging an object by the result shows which of those bindings apply to it.
 */
export function warningOnEveryMatch(phase: Phase, routing: Routing, compiled: CompiledPolicies): CompiledPolicies {
  const { refusesViolators, refusesUnpatched = [], refusesAll } = outageInPhase(phase, routing, compiled, []);
  const closing = new Set([...refusesViolators, ...refusesUnpatched, ...refusesAll]);

  const result = compileExpression('false', 'validation', { params: false, variables: [] });
  if (!result.ok) throw new Error(result.error);
  const validations = [{ expression: { source: 'false', code: result.code, type: result.typeText } }];

  const policies = phase === 'mutate' ? compiled.mutating : compiled.validating;
  const validating = policies.map((policy) => ({
    name: policy.name,
    matchConstraints: policy.matchConstraints ?? {},
    failurePolicy: policy.failurePolicy,
    validations,
    // The result has no params, so it cannot keep conditions that may read them.
    matchConditions: 'mutations' in policy && !policy.paramKind ? conditionsInPrefilter(policy, routing) : [],
    variables: [],
    auditAnnotations: [],
    bindings: policy.bindings
      .filter((binding) => closing.has(binding.name))
      .map(({ paramRef: _, ...binding }) => ({ ...binding, validationActions: ['Warn' as const] })),
  }));
  return { ...compiled, validating, mutating: [], exceptions: [], activeExceptions: [] };
}

/**
 * Returns a mutation's match conditions if the prefilter tests them exactly, and otherwise none: a request can then be
 * sent although one of them is false.
 */
function conditionsInPrefilter(
  { bindings, matchConditions }: CompiledMutatingPolicy,
  { entries }: Routing,
): CompiledMutatingPolicy['matchConditions'] {
  const filteredBindings = entries.flatMap(({ phase, prefilter }) => {
    if (phase !== 'mutate' || !prefilter?.exact) return [];
    return Object.entries(prefilter.exact.names).flatMap(([digest, name]) =>
      digest in prefilter.unfiltered ? [] : name,
    );
  });
  return bindings.every(({ name }) => filteredBindings.includes(name)) ? matchConditions : [];
}

const TOO_LARGE = 'it is too large for the prefilter to judge';

/** Explains why an outage refuses an object, and how to fix that. The first cause that fits wins. */
export function explainRefusal(
  { phase, violation, writerFinding, applying, unfiltered, partlyFiltered, leftOut }: RefusalEvidence,
  { hasPrefilter, ...allUnfiltered }: UnfilteredBindings & { readonly hasPrefilter: boolean },
): Cause {
  if (leftOut.length > 0)
    return {
      reason: `it needs exceptions that the prefilter cannot hold: ${leftOut.join(', ')}`,
      fix: LEFT_OUT_FIX,
    };

  if (violation)
    return {
      reason: `it complies only through a patch of postern; without it, ${violation.policy} says: ${violation.message}`,
      fix: 'write what the patch adds into the manifest, or give the workload an exception',
    };

  if (!hasPrefilter)
    return {
      reason: 'without a prefilter, each request that a mutation or a Deny binding matches needs the function',
      fix: 'let `postern sync` give the cluster a prefilter, which needs Kubernetes 1.30, or set `failClosed: false`',
    };

  // If a binding's selectors did not fit into the webhook's conditions, it also gets requests that it does not select.
  // So if no binding selects this object, any of them can be the cause.
  const suspects = unfiltered.length > 0 ? unfiltered : allUnfiltered[phase];

  if (phase === 'mutate') {
    const reason = 'a mutating policy with `failurePolicy: Fail` must see it';
    const fix =
      'write what the patch adds into the manifest (`postern check --explain` shows it), or give the policy `failurePolicy: Ignore`';
    if (suspects.length === 0)
      return { reason, fix: `${fix}. If no policy changes the object, ${TOO_LARGE}: make it smaller` };

    // Each mutation that matches the object has a filter, so the fix need not name a binding without one.
    if (unfiltered.length === 0 && applying.length > 0) return { reason, fix };

    const names = someOf(suspects, 'bindings');
    return { reason, fix: `${fix}. Each request is sent for ${names}: see \`posternNeedsPatch\` and \`postern lint\`` };
  }

  if (writerFinding && applying.includes(writerFinding.policy))
    return {
      reason: `its writer is not known, and ${writerFinding.policy} ${writerFinding.message}`,
      fix: 'check again with --as and the user who writes it',
    };

  if (unfiltered.length === 0 && partlyFiltered.length > 0)
    return {
      reason: `only the function can decide it: ${someOf(partlyFiltered, 'policies')} can keep a check out of the prefilter`,
      fix: 'give the object an exception from that policy, or the policy `failurePolicy: Ignore`',
    };

  // Each closed binding is filtered. The only cause left is that the prefilter sends what is too costly to evaluate.
  if (suspects.length === 0)
    return {
      reason: TOO_LARGE,
      fix: `make it smaller, or give the workload an exception without \`checks\` or \`containers\` for these policies: ${applying.join(', ')}`,
    };

  return {
    reason: `only the function can decide it: the prefilter cannot judge ${someOf(suspects, 'bindings')}`,
    fix: '`postern lint` says why; give such a policy `failurePolicy: Ignore`, or set `failClosed: false`',
  };
}

/**
 * Implements `check --missing-facts`. An admission goes on without the bindings that lack a fact, and those bindings
 * are reported as not checked.
 */
import type { Admission, Submission } from '#authoring/simulate';
import { NAMESPACE_NAME } from '#engine/kubernetes';
import type { CompiledPolicies, Decision, Phase, Skipped, Undecided } from '#engine/policy';
import { memo } from '#engine/values';
import { type Engine, loadEngine } from '#runtime/admission';
import type { FactSource } from '#runtime/facts';
import type { ObjectFinding } from '../results.ts';
import { admitAndCheckPatch } from './checked-admission.ts';
import { type FileFacts, type MissingFacts, partlyKnownNamespaces } from './missing-facts.ts';
import { couldSatisfy, type ValidatedRequest } from './mutation-reach.ts';
import { dependsOnLabels, namespaceOfRequest, selectingOnlyBy } from './namespace-selectors.ts';
import { type OpenCheck, overlaps, unknownReadFinder } from './open-checks.ts';
import type { RequestFinding } from './undecided-findings.ts';

/** An admission that went on without the bindings that lack a fact, and what it left out. */
export interface PartialAdmission extends ValidatedRequest {
  readonly result: Admission | Undecided;
  /** The findings for what could not be checked. Each has the action `NotChecked`. */
  readonly gaps: readonly RequestFinding[];
  /** The checks that read more of the namespace than its manifest has. What `result` says about them is a guess. */
  readonly open: readonly OpenCheck[];
  /** The names of the mutating policies that did not run. */
  readonly skippedMutations: readonly string[];
}

export type AdmitPartly = (submission: Submission, facts: FactSource) => Promise<PartialAdmission>;

/** How many engines for the second validation are kept. Each set of known labels needs its own. */
const CACHED_ENGINES = 16;

/**
 * Creates a function that runs an admission without the bindings that lack a fact, and reports those as `gaps`.
 *
 * A binding may lack only the namespace's labels, to know whether it applies. So the object is validated a second time,
 * with namespace selectors reduced to the labels that are known. If it passes then, the missing labels do not matter,
 * and the binding gets no finding.
 *
 * For example, a binding selects namespaces with `env: prod`, and the labels of the object's namespace are unknown. A
 * compliant object gets no finding. A violator gets "not checked: <cause>. If the policy applies: <message>".
 */
export function partialAdmitter(compiled: CompiledPolicies, engine: Engine, files: FileFacts): AdmitPartly {
  const namespaces = partlyKnownNamespaces(files);
  const findUnknownReads = unknownReadFinder(compiled);
  const cachedEngine = memo<Engine>(CACHED_ENGINES);
  const engineSelectingBy = (labels: readonly string[]): Engine =>
    cachedEngine(String(labels), () => {
      const validating = compiled.validating.map((policy) => selectingOnlyBy(labels, policy));
      return loadEngine({ ...compiled, validating }, { lazy: true });
    });
  const readsLabels = compiled.validating.some((policy) => policy.bindings.length > 0 && dependsOnLabels(policy));

  return async (submission, facts) => {
    const { request } = submission;
    const { lenient, skipped } = skippingUndecided(engine);
    const result = await admitAndCheckPatch(lenient, request, facts, submission);

    // The object after the mutations that could run. The second validation starts from it, and does not mutate again.
    const object = result.kind === 'undecided' ? null : (result.validated ?? null);
    const namespace = namespaces.get(namespaceOfRequest(request));
    const open =
      namespace && result.kind === 'admission' ? await findUnknownReads(request, result, facts, namespace) : [];
    const openMutations = compiled.mutating.filter(({ name }) => open.some(overlaps({ policy: name })));
    const partial: PartialAdmission = {
      result,
      open,
      gaps: skipped.mutate.map((binding) => notCheckedFinding(binding.policy, binding.cause.message)),
      skippedMutations: [...skipped.mutate.map(({ policy }) => policy), ...openMutations.map(({ name }) => name)],
      isCreation: request.operation === 'CREATE',
      object,
    };

    const partlyKnown = readsLabels && object ? namespaces.get(request.namespace ?? '') : undefined;
    if (result.kind === 'undecided' || (skipped.validate.length === 0 && !partlyKnown)) return partial;

    // Most bindings read a namespace's labels only to select it. So test the object as if they did select it.
    const trial = skippingUndecided(engineSelectingBy(partlyKnown?.labels ?? [NAMESPACE_NAME]));
    const trialAnswer = await admitAndCheckPatch(trial.lenient, { ...request, object }, facts, {
      phases: ['validate'],
    });
    const ifSelected = trialAnswer.kind === 'undecided' ? undefined : trialAnswer.outcome;
    const objections = ifSelected?.decisions.filter(({ ignored }) => !ignored) ?? [];

    // A skipped binding is reported if the trial could not decide it either, or if it objects in the trial.
    const ofSkipped = skipped.validate.flatMap((binding) => {
      const { policy, cause } = binding;
      if (!ifSelected || trial.skipped.validate.some(isSameBinding(binding)))
        return [notCheckedFinding(policy, cause.message)];
      return objections
        .filter(isSameBinding(binding))
        .map((objection) => notCheckedFinding(policy, cause.message, objection));
    });

    // A binding that objects only in the trial did not select the namespace, but might with the cluster's labels.
    const reported = [...skipped.validate, ...result.outcome.decisions];
    const unreported = objections.filter(
      (objection) => !reported.some(isSameBinding(objection)) && !open.some(overlaps(objection)),
    );
    const ofUnselected = partlyKnown
      ? unreported.map((objection) => notCheckedFinding(objection.policy, partlyKnown.cause, objection))
      : [];

    return { ...partial, gaps: [...partial.gaps, ...ofSkipped, ...ofUnselected] };
  };
}

/** Returns a test for entries about the same binding. An entry without a binding stands for all of its policy. */
function isSameBinding({ policy, binding }: Skipped | Decision): (other: Skipped | Decision) => boolean {
  return (other) => other.policy === policy && (!binding || !other.binding || other.binding === binding);
}

/** Builds a `NotChecked` finding. `objection` is what the policy would say if it applied. */
export function notCheckedFinding(policy: string, cause: string, objection?: Decision): RequestFinding {
  const condition = objection ? `. If the policy applies: ${objection.detail ?? objection.message}` : '';
  return { policy, action: 'NotChecked', message: `not checked: ${cause}${condition}` };
}

/** Returns the `cause` of a finding of `notCheckedFinding`, and `undefined` for any other finding. */
export function causeOfNotChecked({ message }: RequestFinding): string | undefined {
  return /^not checked: (.*?)(?:\. If the policy applies: .*)?$/s.exec(message)?.[1];
}

/**
 * Wraps an engine so that it leaves out the bindings that it cannot decide, and answers with the outcome of the others
 * where there is one. `skipped` is updated in place: for each phase, it has the bindings that the last answer left out.
 */
function skippingUndecided(engine: Engine): { lenient: Engine; skipped: Record<Phase, readonly Skipped[]> } {
  const skipped: Record<Phase, readonly Skipped[]> = { mutate: [], validate: [] };
  const admit: Engine['admit'] = (phase, ...rest) => {
    const answer = engine.admit(phase, ...rest);
    // The caller fetches the facts that the engine asks for, and calls again. Nothing is skipped yet.
    if (answer.kind === 'needs') return answer;
    if (answer.kind === 'outcome') {
      skipped[phase] = answer.undecided ?? [];
      return answer;
    }

    // The answer is undecided. `partial` is what the other bindings decide, as a webhook that fails open would answer.
    skipped[phase] = answer.partial?.undecided ?? answer.skipped ?? [];
    return answer.partial ?? answer;
  };
  return { lenient: { admit }, skipped };
}

/**
 * Turns a finding into `NotChecked` if a missing fact could remove it. That is so if it depends on the unknown user, or
 * if it is a denial that one of `skippedMutations` could have prevented. Any other finding is returned unchanged.
 */
export function notCheckedIfUncertain(
  finding: ObjectFinding,
  request: ValidatedRequest | undefined,
  skippedMutations: readonly string[],
  compiled: CompiledPolicies,
  missingFacts: MissingFacts | undefined,
): ObjectFinding {
  const { action, message } = finding;
  const notChecked = (reason: string): ObjectFinding => ({
    ...finding,
    ...notCheckedFinding(finding.policy, reason),
    ...(!missingFacts && { couldDeny: true }),
  });
  if (action === 'DependsOnWriter' && missingFacts)
    return notChecked(`give --as the user who applies the object. It ${message}`);
  if (action !== 'Deny' || !request) return finding;

  for (const mutation of skippedMutations) {
    if (couldSatisfy(compiled, mutation, finding, request))
      return notChecked(`the mutation ${mutation} has not run, and could change the result. Without it: ${message}`);
  }
  return finding;
}

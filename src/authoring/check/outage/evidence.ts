/** Judges an object in further ways, to learn why an outage refuses it. causes.ts words the result. */
import { someOf } from '#authoring/output';
import { combinePhases, controllerUser } from '#authoring/simulate';
import { repairableFields } from '#compiler/compile';
import { exceptionsLeftOut, outageInPhase, type Routing } from '#compiler/webhook';
import { type CompiledPolicies, notedExceptions, type Phase } from '#engine/policy';
import { once, stringAt } from '#engine/values';
import { loadEngine } from '#runtime/admission';
import type { JudgedRequest } from '../judge/context.ts';
import { type Judge, judgeFor, judgeWithRequests, type Setup } from '../judge/judge.ts';
import type { ObjectFinding, ObjectToJudge } from '../results.ts';
import { controllerOf } from '../stored/workloads.ts';
import {
  type Cause,
  explainRefusal,
  listPartlyFiltered,
  listUnfilteredBindings,
  warningOnEveryMatch,
} from './causes.ts';

export interface Evidence {
  /** Explains why a webhook of `phase` refuses an object, or its dependents of one kind. `usual` are the function's answers. */
  causeOf(
    phase: Phase,
    subject: ObjectToJudge,
    dependent: string | undefined,
    usual: readonly JudgedRequest[],
  ): Promise<Cause>;
  /** Says why a stored Pod that passes in an outage does not show that its replacement would. Else `undefined`. */
  doubtAboutPod(subject: ObjectToJudge, byFunction: Judge): Promise<string | undefined>;
}

/** `denying` are the policies of the setup without the bindings that cannot deny. */
export function createEvidence(setup: Setup, denying: CompiledPolicies, routing: Routing): Evidence {
  const { compiled } = setup;
  // These judges only explain, so they look for no missing fact.
  const enginePolicies = { ...compiled, validating: [], mutating: [] };
  const judgeBy = (policies: () => CompiledPolicies) =>
    once(() => judgeFor(setup, () => undefined, { engine: loadEngine(policies()), enginePolicies }));

  const unpatched = judgeBy(() => ({ ...denying, mutating: [] }));
  // A match judge gives a finding for each binding that fails closed and matches the object, violated or not.
  const matchJudge = (phase: Phase) => judgeBy(() => warningOnEveryMatch(phase, routing, compiled));
  const matchJudges = { mutate: matchJudge('mutate'), validate: matchJudge('validate') };
  // By phase, `closing` has the bindings for which an outage refuses every request, and not only violators.
  const closing = { hasPrefilter: routing.prefilter !== undefined, ...listUnfilteredBindings(routing, compiled) };
  const partlyFiltered = listPartlyFiltered(compiled);
  const leftOut = exceptionsLeftOut(routing);

  const closedBindings = (phase: Phase): readonly string[] => {
    const { refusesViolators, refusesUnpatched = [], refusesAll } = outageInPhase(phase, routing, compiled, []);
    return [...refusesViolators, ...refusesUnpatched, ...refusesAll];
  };
  const closed = once(() => ({ mutate: closedBindings('mutate'), validate: closedBindings('validate') }));

  /** The names of the mutations whose patch can make an object pass a validation that fails closed. */
  const repairing = once(() => {
    const validations = compiled.validating.filter(({ bindings }) =>
      bindings.some(({ name }) => closed().validate.includes(name)),
    );
    return compiled.mutating
      .filter((mutation) => validations.some((validation) => repairableFields(mutation, validation).length > 0))
      .map(({ name }) => name);
  });

  return {
    async causeOf(phase, subject, dependent, usualRequests) {
      const findingsIn = (requests: readonly JudgedRequest[]): readonly ObjectFinding[] =>
        requests.filter((request) => request.dependent === dependent).flatMap(({ findings }) => findings);
      const findingsBy = async (judge: Judge) => findingsIn((await judgeWithRequests(judge, subject)).requests);

      const usual = findingsIn(usualRequests);
      const matches = await findingsBy(matchJudges[phase]());
      const unfiltered = closing[phase].filter((name) => matches.some(({ binding }) => binding === name));
      const policies = matches.filter(({ binding = '' }) => !unfiltered.includes(binding)).map(({ policy }) => policy);
      const used = usualRequests.filter((request) => request.dependent === dependent).flatMap(usedExceptions);
      const evidence = {
        phase,
        violation: violationWithoutPatches(await findingsBy(unpatched()), usual),
        writerFinding: usual.find(({ action }) => action === 'DependsOnWriter'),
        applying: [...new Set(policies)].filter(Boolean).sort(),
        unfiltered,
        partlyFiltered: partlyFiltered.filter((name) => policies.includes(name)),
        leftOut: leftOut.filter((name) => used.includes(name)),
      };
      return explainRefusal(evidence, closing);
    },

    async doubtAboutPod(subject, byFunction) {
      if (!lacksOriginal(subject)) return undefined;

      const [{ answer } = {}] = (await judgeWithRequests(byFunction, subject)).requests;
      const { records = [], excepted = [] } = (answer?.kind === 'admission' && answer.mutated) || {};
      // Without its patch, a Pod is refused by the mutation's own webhook, or possibly by a validation.
      const mutations = records
        .filter(({ policy }) => !excepted.some((exception) => exception.policy === policy))
        .filter(({ policy, binding = '' }) => closed().mutate.includes(binding) || repairing().includes(policy))
        .map(({ policy }) => policy);
      if (mutations.length === 0) return undefined;

      const names = someOf([...new Set(mutations)], 'policies');
      return `it may have a patch of ${names} already, and its original is not known. Run this check on the Pod as its creator writes it`;
    },
  };
}

/** Names the exceptions that have excused a violation of a request, or kept a mutation from it. */
function usedExceptions({ answer }: JudgedRequest): readonly string[] {
  if (answer.kind !== 'admission') return [];

  const ofValidations = combinePhases(answer).decisions.flatMap(({ message }) => notedExceptions(message));
  return [...ofValidations, ...(answer.mutated?.excepted ?? []).map(({ exception }) => exception)];
}

/** Whether the subject is a stored Pod that is made from no template which is judged. A static Pod needs no admission. */
function lacksOriginal({ object, resource }: ObjectToJudge): boolean {
  if (resource !== 'pods' || object['apiVersion'] !== 'v1') return false;
  const controller = controllerOf(object);
  return !controller || (stringAt(controller, 'kind') !== 'Node' && !controllerUser(controller, 'Pod'));
}

export function isDenial({ action, ignored }: ObjectFinding): boolean {
  return action === 'Deny' || (action === 'Error' && !ignored);
}

/**
 * Returns a finding that denies a request if no mutation runs. `unpatched` are its findings without mutations, and
 * `usual` those with them.
 *
 * If some users have an exception, such a finding is `DependsOnWriter` and not `Deny`. Either counts only if the
 * mutations remove it.
 */
function violationWithoutPatches(
  unpatched: readonly ObjectFinding[],
  usual: readonly ObjectFinding[],
): ObjectFinding | undefined {
  const cured = unpatched.filter(
    ({ policy, check }) =>
      !usual.some((other) => other.policy === policy && (other.check === check || other.action === 'NotChecked')),
  );
  return cured.find(isDenial) ?? cured.find(({ action }) => action === 'DependsOnWriter');
}

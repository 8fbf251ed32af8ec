/**
 * Finds the checks of a request whose result depends on a fact that the files lack. Such a check is *open*: `check`
 * reports it as not checked, and withdraws what the usual evaluation has said about it.
 *
 * The usual evaluation takes the files for all that the cluster has. Two of its results stand although a fact is
 * missing: a violation that only an unknown label could exempt, and one that the objects of the files cause in a list.
 */
import { type Admission, combinePhases, couldMatch } from '#authoring/simulate';
import type { AdmissionRequest } from '#engine/kubernetes';
import { type CompiledPolicies, canDeny, type Decision } from '#engine/policy';
import type { FactSource } from '#runtime/facts';
import { labelSensitiveRules } from './assumed-namespace.ts';
import { type TrialResult, type TrialScope, trialRunner, type UnknownNamespace } from './fact-trial.ts';

/** Names a check, a binding or a whole policy. */
type Scope = Pick<Decision, 'policy'> & { readonly binding?: string | undefined; readonly check?: string | undefined };

export interface OpenCheck extends Scope {
  /** What is missing, and how to supply it. */
  readonly cause: string;
  /** What the policy would say if it selected the namespace. */
  readonly objection?: Decision;
  /** Whether the missing fact could make the cluster deny the request. */
  readonly couldDeny: boolean;
}

/** What a list that may be incomplete gives: the objects of the files, an unknown fact, or no object. */
export type ListAnswer = 'files' | 'unknown' | 'empty';

export interface UnknownFacts {
  readonly namespace: UnknownNamespace | undefined;
  /**
   * Returns a source in which the params and the objects by name that the files lack are unknown. Without `lists`, it is
   * the source of the usual evaluation.
   */
  source(lists?: ListAnswer): FactSource;
  /** The messages of the unknown facts that the sources have given so far. */
  readonly causes: ReadonlySet<string>;
  /** What the sources were asked for so far: a param or a named object that no file has, or a list that may be incomplete. */
  readonly asked: { readonly lacksParams: boolean; readonly lacksObjects: boolean; readonly hasOpenList: boolean };
}

export type FindOpenChecks = (
  request: AdmissionRequest,
  usual: Admission,
  unknown: UnknownFacts,
) => Promise<readonly OpenCheck[]>;

const ONLY_LOOKUPS: TrialScope = { labels: false, params: false, lookups: true };
const NOTHING_TRIED: TrialResult = { decisions: [], skipped: [], patching: [] };

/** Whether two entries are about the same check. One without a check or a binding stands for all that it could have. */
export function overlaps(first: Scope): (second: Scope) => boolean {
  const agree = (one?: string, other?: string): boolean => one === undefined || other === undefined || one === other;
  return (second) =>
    first.policy === second.policy && agree(first.binding, second.binding) && agree(first.check, second.check);
}

export function isDenial({ action, ignored }: Decision): boolean {
  return !ignored && (action === 'Deny' || action === 'Error');
}

export function openCheckFinder(compiled: CompiledPolicies): FindOpenChecks {
  const runTrial = trialRunner(compiled);
  const labelRules = labelSensitiveRules(compiled);

  return async (request, usual, unknown) => {
    const { asked } = unknown;
    const { group, resource } = request.resource;
    const namespace = couldMatch(labelRules, group, resource) ? unknown.namespace : undefined;
    if (!namespace && !asked.lacksParams && !asked.lacksObjects && !asked.hasOpenList) return [];

    const { decisions, changes = [] } = combinePhases(usual);
    const tryWith = (lists: ListAnswer, scope: TrialScope) =>
      runTrial(request, usual, unknown.source(lists), namespace, scope);
    const deniedUsually = (scope: Scope): boolean => decisions.filter(overlaps(scope)).some(isDenial);

    const scope = { labels: namespace !== undefined, params: asked.lacksParams, lookups: asked.lacksObjects };
    const { trial, lacking } = await tryFiles(scope, unknown, (tried) => tryWith('files', tried));
    const open: OpenCheck[] = lacking.map((check) => ({
      ...check,
      couldDeny: deniedUsually(check) || hasDenyingBinding(check, compiled),
    }));
    const isNew = (scope: Scope): boolean => !open.some(overlaps(scope));

    if (namespace) {
      const unselected = ifSelected(trial, namespace.cause).filter(
        (check) => !decisions.some(overlaps(check)) && !changes.some(overlaps(check)),
      );
      open.push(...unselected.filter(isNew));
    }
    if (!asked.hasOpenList) return open;

    // Files cannot prove a list complete. So an object that passes with their list is not checked, but fails nothing.
    const readingLists = lackingFacts(await tryWith('unknown', ONLY_LOOKUPS), unknown).filter(isNew);
    const failsUsually = (scope: Scope): boolean => decisions.some(overlaps(scope));
    const withoutObjects = readingLists.some(failsUsually) ? (await tryWith('empty', ONLY_LOOKUPS)).decisions : [];
    const isCausedByFiles = (scope: Scope): boolean => failsUsually(scope) && !withoutObjects.some(overlaps(scope));
    const byList = readingLists.filter((check) => !isCausedByFiles(check));
    return [...open, ...byList.map((check) => ({ ...check, couldDeny: deniedUsually(check) }))];
  };
}

/**
 * Creates a function that finds only the checks that read more of a namespace than its manifest has. It is for
 * `--missing-facts`, whose source has marked each other missing fact already.
 */
export function unknownReadFinder(
  compiled: CompiledPolicies,
): (
  request: AdmissionRequest,
  usual: Admission,
  facts: FactSource,
  namespace: UnknownNamespace,
) => Promise<readonly OpenCheck[]> {
  const runTrial = trialRunner(compiled);
  const labelRules = labelSensitiveRules(compiled);

  return async (request, usual, facts, namespace) => {
    const labels = couldMatch(labelRules, request.resource.group, request.resource.resource);
    const { lacking } = await tryFiles(
      { labels, params: false, lookups: false },
      { namespace, causes: new Set() },
      (scope) => runTrial(request, usual, facts, namespace, scope),
    );
    return lacking.map((check) => ({ ...check, couldDeny: false }));
  };
}

/**
 * Runs the first trial, and lists the checks that lack a fact in it.
 *
 * If the files have a part of the namespace, a check lacks nothing if it passes one of two tests. Either it reads only
 * that part, or its result does not depend on the namespace at all, as when the other side of `||` is true.
 */
async function tryFiles(
  scope: TrialScope,
  unknown: Pick<UnknownFacts, 'namespace' | 'causes'>,
  tryWith: (scope: TrialScope) => Promise<TrialResult>,
): Promise<{ readonly trial: TrialResult; readonly lacking: readonly Omit<OpenCheck, 'couldDeny'>[] }> {
  if (!scope.labels && !scope.params && !scope.lookups) return { trial: NOTHING_TRIED, lacking: [] };

  const trial = await tryWith(scope);
  const lacking = lackingFacts(trial, unknown);
  const { namespace } = unknown;
  if (!namespace || namespace.isAbsent || !lacking.some(({ cause }) => cause === namespace.cause))
    return { trial, lacking };

  const withPart = await tryWith({ ...scope, readsKnownPart: true });
  const lackingWithPart = lackingFacts(withPart, unknown);
  const isIn = (some: readonly Scope[]) => (check: Scope) => some.some(overlaps(check));

  // Each check has its decisions from the trial in which it lacked nothing.
  const decisions = [
    ...trial.decisions.filter((decision) => !isIn(lacking)(decision)),
    ...withPart.decisions.filter((decision) => isIn(lacking)(decision) && !isIn(lackingWithPart)(decision)),
  ];
  const patching = [...new Set([...trial.patching, ...withPart.patching])];
  return { trial: { ...trial, decisions, patching }, lacking: lackingWithPart.filter(isIn(lacking)) };
}

/** Lists what a trial could not evaluate because of an unknown fact. */
function lackingFacts(
  { skipped, decisions }: TrialResult,
  { causes, namespace }: Pick<UnknownFacts, 'namespace' | 'causes'>,
): readonly Omit<OpenCheck, 'couldDeny'>[] {
  const allCauses = [...causes, ...(namespace ? [namespace.cause] : [])];
  const errors = [
    ...skipped.map(({ policy, binding, cause }) => ({ policy, binding, check: undefined, text: cause.message })),
    ...decisions.map(({ policy, binding, check, detail, message }) => ({
      policy,
      binding,
      check,
      text: detail ?? message,
    })),
  ];

  return errors.flatMap(({ text, ...scope }) => {
    const cause = allCauses.find((one) => text.includes(one));
    return cause === undefined ? [] : [{ ...scope, cause }];
  });
}

/** Lists what objects to the request, or patches it, in a trial where each binding selects the namespace. */
function ifSelected({ decisions, patching }: TrialResult, cause: string): readonly OpenCheck[] {
  const objections = decisions
    .filter(({ ignored }) => !ignored)
    .map((objection) => {
      const { policy, binding, check } = objection;
      return { policy, binding, check, cause, objection, couldDeny: isDenial(objection) };
    });
  return [...objections, ...patching.map((policy) => ({ policy, cause, couldDeny: false }))];
}

/** Whether a check belongs to a mutation, or to a binding that can deny. */
export function isEnforced(scope: Scope, compiled: CompiledPolicies): boolean {
  return compiled.mutating.some(({ name }) => name === scope.policy) || hasDenyingBinding(scope, compiled);
}

function hasDenyingBinding(scope: Scope, { validating }: CompiledPolicies): boolean {
  return validating.some((policy) =>
    policy.bindings.some(
      (binding) => overlaps(scope)({ policy: policy.name, binding: binding.name }) && canDeny(policy, binding),
    ),
  );
}

/**
 * Compares a cluster's present policies with its next ones, for `--impact` and for the audit of a shadow: which
 * policies differ, and what that does to a workload.
 */

import { type StoredWorkload, storedRules, unjudgedRequests } from '#authoring/check';
import { boundRules } from '#authoring/simulate';
import type { NamedRule } from '#engine/kubernetes';
import { allPolicies, type CompiledPolicies, namesPolicy } from '#engine/policy';
import { canonicalJson } from '#runtime/bundle';
import { EFFECTS } from '#runtime/report-schemas';
import { isSameCheck, type WorkloadObjection } from './findings.ts';

export type ChangeEffect = (typeof EFFECTS)[number];

export interface WorkloadChange extends StoredWorkload {
  readonly effect: ChangeEffect;
  /** `<policy>: <message>`, or the paths that are patched otherwise. */
  readonly reasons: readonly string[];
  /** Set if it violates a binding that only audits. `effect` is then `warns`, because readers of format 11 refuse a new value. */
  readonly onlyAudits?: true;
}

/** What two sets of policies say about one workload. */
export interface Verdicts {
  readonly present: readonly WorkloadObjection[];
  readonly next: readonly WorkloadObjection[];
  /** The paths at which their patches differ, each after the kind of its object. */
  readonly patched: readonly string[];
}

/** The requests of a changed policy that an audit cannot try with a stored object: `DELETE namespaces`, `pods/exec`. */
export interface UnjudgedRequests {
  readonly policy: string;
  readonly requests: readonly string[];
}

export interface ViewDifference {
  /** The names of the policies whose content, bindings, params, exceptions or order differ. */
  readonly policies: ReadonlySet<string>;
  /** The rules of the changed policies, before and after. An object that matches none of them keeps its verdict. */
  readonly rules: readonly NamedRule[];
  /** The names of all mutating policies. Where one is undecided, no validating policy has run. */
  readonly mutating: ReadonlySet<string>;
  readonly unjudged: readonly UnjudgedRequests[];
}

/** Finds the policies that differ between two views of one cluster, and the rules of the objects that they match. */
export function compareViews(present: CompiledPolicies, next: CompiledPolicies): ViewDifference {
  const before = contentsOf(present);
  const after = contentsOf(next);
  const names = [...before.keys(), ...after.keys()];
  const changed = names.filter((name) => before.get(name) !== after.get(name));
  const policies = new Set([...changed, ...reorderedMutations(present, next, changed)]);

  const rules = [present, next].flatMap((view) => storedRules(pickPolicies(view, policies)));

  const unjudged = [...policies].sort().flatMap((policy) => {
    const policyRules = [present, next].flatMap((view) => boundRules(pickPolicies(view, new Set([policy]))));
    const requests = unjudgedRequests(policyRules);
    return requests.length > 0 ? [{ policy, requests }] : [];
  });

  const mutating = new Set([...present.mutating, ...next.mutating].map(({ name }) => name));
  return { policies, rules, mutating, unjudged };
}

function pickPolicies(
  { validating, mutating }: CompiledPolicies,
  names: ReadonlySet<string>,
): Pick<CompiledPolicies, 'validating' | 'mutating'> {
  return {
    validating: validating.filter(({ name }) => names.has(name)),
    mutating: mutating.filter(({ name }) => names.has(name)),
  };
}

/** Names the unchanged mutations whose order among each other differs, as after a change of `mutateFirst`. */
function reorderedMutations(
  present: CompiledPolicies,
  next: CompiledPolicies,
  changed: readonly string[],
): readonly string[] {
  const [before = [], after = []] = [present, next].map(({ mutating }) =>
    mutating.filter(({ name, bindings }) => bindings.length > 0 && !changed.includes(name)).map(({ name }) => name),
  );
  return after.filter((name, index) => name !== before[index]);
}

/**
 * Returns, for each bound policy, a text of it and of the params, exceptions, attestors and definitions that affect it.
 * A validating and a mutating policy of one name share a text.
 */
function contentsOf(view: CompiledPolicies): ReadonlyMap<string, string> {
  const { validating, mutating, params, attestors, customResources, activeExceptions = [] } = view;
  const contents = new Map<string, string>();
  for (const policy of allPolicies({ validating, mutating }).filter(({ bindings }) => bindings.length > 0)) {
    const text = canonicalJson(policy);
    const dependencies = {
      params: params.filter(({ kind }) => kind === policy.paramKind?.kind),
      exceptions: activeExceptions.filter((exception) => namesPolicy(exception, policy)),
      attestors: text.includes('images.') ? attestors : undefined,
      definitions: 'mutations' in policy ? customResources : undefined,
    };
    contents.set(policy.name, `${contents.get(policy.name) ?? ''}${text}${canonicalJson(dependencies)}`);
  }
  return contents;
}

/**
 * Returns what the next policies change for a workload, with the reasons: the first of `EFFECTS` that holds, such as
 * `denies`. Returns `undefined` if none of them holds and the workload gets no new `Audit` violation.
 */
export function noticedEffect(
  { present, next, patched }: Verdicts,
  { policies, mutating }: ViewDifference,
): Pick<WorkloadChange, 'effect' | 'reasons' | 'onlyAudits'> | undefined {
  const withResult = (
    all: readonly WorkloadObjection[],
    result: WorkloadObjection['result'],
  ): readonly WorkloadObjection[] => all.filter((objection) => objection.result === result);
  const gained = (result: WorkloadObjection['result']): readonly WorkloadObjection[] =>
    withResult(next, result).filter(
      (objection) => !withResult(present, result).some((other) => isSameCheck(objection, other)),
    );

  const wasDenied = withResult(present, 'denied').length > 0;
  const isDenied = withResult(next, 'denied').length > 0;
  // An undecided result counts if it can hide the change: that of a changed policy, a mutation, or the whole object.
  const undecided = withResult([...present, ...next], 'undecided').filter(
    ({ policy }) => policy === '' || policies.has(policy) || mutating.has(policy),
  );

  const reasonsOf: Readonly<Record<ChangeEffect, readonly string[]>> = {
    denies: wasDenied ? [] : objectionTexts(gained('denied')),
    undecided: objectionTexts(undecided),
    // It was denied before, and fails a further check.
    redenies: objectionTexts(gained('denied')),
    admits: isDenied ? [] : objectionTexts(withResult(present, 'denied')),
    patches: isDenied ? [] : patched,
    warns: isDenied ? [] : objectionTexts(gained('warned')),
  };
  const effect = EFFECTS.find((candidate) => reasonsOf[candidate].length > 0);
  if (effect) return { effect, reasons: reasonsOf[effect] };

  const audited = objectionTexts(gained('audited'));
  return audited.length > 0 ? { effect: 'warns', reasons: audited, onlyAudits: true } : undefined;
}

function objectionTexts(objections: readonly WorkloadObjection[]): readonly string[] {
  return [...new Set(objections.map(({ policy, message }) => (policy === '' ? message : `${policy}: ${message}`)))];
}

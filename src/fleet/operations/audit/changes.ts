/** What other policies would change: which policies differ, and what that does to a workload. */

import { storedRules, unjudgedRequests, type Workload } from '#authoring/check';
import { boundRules } from '#authoring/simulate';
import type { NamedRule } from '#engine/kubernetes';
import { type CompiledPolicies, namesPolicy } from '#engine/policy';
import { canonicalJson } from '#runtime/bundle';
import { EFFECTS } from '#runtime/report-schemas';
import { isSameCheck, type Objection } from './findings.ts';

export type Effect = (typeof EFFECTS)[number];

export interface WorkloadChange extends Workload {
  readonly effect: Effect;
  /** `<policy>: <message>`, or the paths that are patched otherwise. */
  readonly reasons: readonly string[];
}

/** What two sets of policies say about one workload. */
export interface Verdicts {
  readonly present: readonly Objection[];
  readonly next: readonly Objection[];
  /** The paths at which their patches differ, each after the kind of its object. */
  readonly patched: readonly string[];
}

/** The requests of a policy that differs for which no stored object stands: `DELETE namespaces`, `pods/exec`. */
export interface Unjudged {
  readonly policy: string;
  readonly requests: readonly string[];
}

export interface Difference {
  /** The names of the policies whose content, bindings, params, exceptions or order differ. */
  readonly policies: ReadonlySet<string>;
  /** The rules of the changed policies, before and after. An object that matches none of them keeps its verdict. */
  readonly rules: readonly NamedRule[];
  /** The names of all mutating policies. Where one is undecided, no validating policy has run. */
  readonly mutating: ReadonlySet<string>;
  readonly unjudged: readonly Unjudged[];
}

/** Finds the policies that differ between two views of one cluster, and the rules of the objects that they match. */
export function differenceOf(present: CompiledPolicies, next: CompiledPolicies): Difference {
  const [before, after] = [contentsOf(present), contentsOf(next)];
  const names = [...before.keys(), ...after.keys()];
  const changed = names.filter((name) => before.get(name) !== after.get(name));
  const policies = new Set([...changed, ...reordered(present, next, changed)]);

  const rules = [present, next].flatMap(({ validating, mutating }) =>
    storedRules({
      validating: validating.filter(({ name }) => policies.has(name)),
      mutating: mutating.filter(({ name }) => policies.has(name)),
    }),
  );

  const unjudged = [...policies].sort().flatMap((policy) => {
    const named = [present, next].flatMap(({ validating, mutating }) =>
      boundRules({
        validating: validating.filter(({ name }) => name === policy),
        mutating: mutating.filter(({ name }) => name === policy),
      }),
    );
    const requests = unjudgedRequests(named);
    return requests.length > 0 ? [{ policy, requests }] : [];
  });

  const mutating = new Set([...present.mutating, ...next.mutating].map(({ name }) => name));
  return { policies, rules, mutating, unjudged };
}

/** The other mutations that run at another place among each other, as after a change of `mutateFirst`. */
function reordered(present: CompiledPolicies, next: CompiledPolicies, changed: readonly string[]): readonly string[] {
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
  for (const policy of [...validating, ...mutating].filter(({ bindings }) => bindings.length > 0)) {
    const text = canonicalJson(policy);
    const around = {
      params: params.filter(({ kind }) => kind === policy.paramKind?.kind),
      exceptions: activeExceptions.filter((exception) => namesPolicy(exception, policy)),
      attestors: text.includes('images.') ? attestors : undefined,
      definitions: 'mutations' in policy ? customResources : undefined,
    };
    contents.set(policy.name, `${contents.get(policy.name) ?? ''}${text}${canonicalJson(around)}`);
  }
  return contents;
}

/**
 * Returns what the next policies change for a workload, with the reasons: the first of `EFFECTS` that holds, such as
 * `denies`. `undefined` if the workload notices nothing.
 */
export function noticedEffect(
  { present, next, patched }: Verdicts,
  { policies, mutating }: Difference,
): Pick<WorkloadChange, 'effect' | 'reasons'> | undefined {
  const having = (all: readonly Objection[], result: Objection['result']): readonly Objection[] =>
    all.filter((objection) => objection.result === result);
  const gained = (result: Objection['result']): readonly Objection[] =>
    having(next, result).filter((objection) => !having(present, result).some((other) => isSameCheck(objection, other)));
  const [wasDenied, isDenied] = [having(present, 'denied').length > 0, having(next, 'denied').length > 0];
  const undecided = having([...present, ...next], 'undecided').filter(
    ({ policy }) => policy === '' || policies.has(policy) || mutating.has(policy),
  );
  const reasonsOf: Readonly<Record<Effect, readonly string[]>> = {
    denies: wasDenied ? [] : objectionTexts(gained('denied')),
    undecided: objectionTexts(undecided),
    redenies: objectionTexts(gained('denied')),
    admits: isDenied ? [] : objectionTexts(having(present, 'denied')),
    patches: isDenied ? [] : patched,
    warns: isDenied ? [] : objectionTexts(gained('warned')),
  };
  const effect = EFFECTS.find((candidate) => reasonsOf[candidate].length > 0);
  return effect && { effect, reasons: reasonsOf[effect] };
}

function objectionTexts(objections: readonly Objection[]): readonly string[] {
  return [...new Set(objections.map(({ policy, message }) => (policy === '' ? message : `${policy}: ${message}`)))];
}

/**
 * Chooses the mutations that get a native copy in a cluster. A copy must not change what is stored. But copies run
 * before the function, and in a random order, while the function runs mutations in the order of their names.
 *
 * The choice depends only on the view and the cluster's settings, so every command makes the same one.
 */
import { type CopyingCluster, whyNoMutatingCopy, withInlineParams } from '#compiler/native';
import { type CopiedMutation, canAnyTwoMeet, findSelectingByLabelOf, listPredecessors } from '#compiler/webhook';
import {
  bundledParams,
  type CompiledMutatingPolicy,
  type CompiledPolicies,
  callsFunction,
  expressionsOf,
  type PatchResult,
} from '#engine/policy';
import { memoFor } from '#engine/values';
import { createMutationTrials, type MutationTrials } from './mutation-trials.ts';
import { worstOf } from './patch-trial.ts';
import { areAllEmpty } from './traps/shipped-params.ts';

export interface ChosenMutations {
  readonly copied: readonly CopiedMutation[];
  /** The name of each marked mutation that gets no copy, with the reason and the way out. */
  readonly leftOut: readonly string[];
}

const RANDOM_ORDER = 'native copies run in a random order';

/** The function runs mutations by name, so a user can have an order without having asked for one. */
const BY_NAME = 'The function runs mutations in the order of their names';

const AGAINST_COPY: Partial<Record<PatchResult, string>> = {
  'patches-again':
    'it patches its own result again, so a native copy would double its patch. Give it a match condition that is false after the patch',
  'depends-on-map-order':
    'its patch depends on the order of a map, which is random in the API server, so each apply would change the object. Sort the keys, as in `params.data.map(key, key).sort()`',
};

const NOT_SEEN =
  'no made-up object and no test gets its patch, so it is not checked whether a native copy would double that. Add a test in which it patches an object';

const choices = memoFor<ChosenMutations>();

/** `view` has the policies as the cluster sees them (`viewOf`). */
export function chooseCopiedMutations(view: CompiledPolicies, cluster: CopyingCluster): ChosenMutations {
  const marked = view.mutating.filter(({ backstop, bindings }) => backstop && bindings.length > 0);
  if (marked.length === 0) return { copied: [], leftOut: [] };

  return choices(view, `${cluster.kubernetes} ${cluster.mutateFirst}`, () => {
    const trials = createMutationTrials(view);
    const copied: CopiedMutation[] = [];
    const leftOut: string[] = [];
    // Only a policy with an earlier name can be in the way, so each choice is final.
    for (const policy of marked.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
      const choice = whyNoMutatingCopy(policy, view, cluster) ?? tryCopy(policy, view, copied, trials);
      if (typeof choice === 'string') leftOut.push(`${policy.name}: ${choice}`);
      else copied.push(choice);
    }
    return { copied, leftOut };
  });
}

/** Returns the copy of `policy`, or says why it could change the stored object beside the `copied` ones. */
function tryCopy(
  policy: CompiledMutatingPolicy,
  view: CompiledPolicies,
  copied: readonly CopiedMutation[],
  trials: MutationTrials,
): CopiedMutation | string {
  const tested = view.testedMutations?.find(({ name }) => name === policy.name);
  const result = worstOf([trials.resultOf(policy), tested?.result]);
  // A bundle without `testedMutations` is of an older command, and its copies may be installed already.
  if (result === undefined && view.testedMutations) return NOT_SEEN;

  const objection = result && AGAINST_COPY[result];
  if (objection) return objection;

  if (canAnyTwoMeet({ ...view, mutating: withInlineParams(policy, view.params) }))
    return `${RANDOM_ORDER}, and one request could match the copies for two of its params. Give their bindings selectors that exclude each other`;

  // k8s: a selector sees the labels from before all native patches, but a webhook gets the patched object.
  const selecting = findSelectingByLabelOf(policy, view);
  if (selecting)
    return `a native copy would write a label before ${selecting.name} selects objects by it. Let ${selecting.name} test that label in a match condition instead`;

  let savesCall = result === 'done';
  for (const first of listPredecessors(policy, view)) {
    if (isSwitchedOff(first, view, trials)) continue;

    const hasCopy = copied.some((copy) => copy.policy.name === first.name);
    const order = trials.compareOrders(first, policy, hasCopy);
    if (order === 'differs' || order === 'unknown') return whyOrderMatters(first, order, hasCopy);
    if (order === 'same-after-call' && hasCopy) savesCall = false;
  }
  return { policy, savesCall };
}

/** Whether a mutation patches nothing until it is set up: a shipped one with an empty param, or one without an Attestor. */
function isSwitchedOff(policy: CompiledMutatingPolicy, view: CompiledPolicies, trials: MutationTrials): boolean {
  const { name, paramKind, bindings } = policy;
  const hasEmptyParams = bindings.every(
    ({ paramRef }) => paramKind && paramRef && areAllEmpty(name, bundledParams(paramKind, paramRef, view.params)),
  );
  const lacksAttestor = !view.attestors?.length && callsFunction(expressionsOf(policy), 'inScope');
  return (hasEmptyParams || lacksAttestor) && trials.resultOf(policy) === undefined;
}

/** Says why a mutation gets no copy beside `first`, whose name comes before its own. */
function whyOrderMatters({ name }: CompiledMutatingPolicy, order: 'differs' | 'unknown', hasCopy: boolean): string {
  const cause = hasCopy ? RANDOM_ORDER : `a native copy would overtake ${name}, which has no copy`;
  const finding = order === 'differs' ? 'its result depends on whether' : 'it is not known whether it matters that';
  const orRename = hasCopy ? '' : `, or rename one so that ${name} comes later`;
  return `${cause}, and ${finding} ${name} runs first. ${BY_NAME}. Merge the two into one policy${orRename}`;
}

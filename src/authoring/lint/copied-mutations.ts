/**
 * Chooses the mutations that get a native copy in a cluster. A copy must not change what is stored. But copies run
 * before the function, and in a random order, while the function runs mutations in the order of their names.
 *
 * The choice depends only on the view and the cluster's settings, so every command makes the same one.
 */
import { type CopyingCluster, whyNoMutatingCopy, withInlineParams } from '#compiler/native';
import { type CopiedMutation, canAnyTwoMeet, findSelectingByLabelOf, listPredecessors } from '#compiler/webhook';
import type { CompiledMutatingPolicy, CompiledPolicies } from '#engine/policy';
import { memoFor } from '#engine/values';
import { createMutationTrials, type MutationTrials } from './mutation-trials.ts';

export interface ChosenMutations {
  readonly copied: readonly CopiedMutation[];
  /** The name of each marked mutation that gets no copy, with the reason. */
  readonly leftOut: readonly string[];
}

const RANDOM_ORDER = 'native copies run in a random order';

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
  if (trials.patchesTwice(policy)) return 'it patches its own result again, so a native copy would double its patch';

  if (canAnyTwoMeet({ ...view, mutating: withInlineParams(policy, view.params) }))
    return `${RANDOM_ORDER}, and one request could match the copies for two of its params`;

  // k8s: a selector sees the labels from before all native patches, but a webhook gets the patched object.
  const selecting = findSelectingByLabelOf(policy, view);
  if (selecting) return `a native copy would write a label before ${selecting.name} selects objects by it`;

  const predecessors = listPredecessors(policy, view);
  const overtaken = predecessors.find(({ name }) => !copied.some((copy) => copy.policy.name === name));
  if (overtaken) return `a native copy would overtake ${overtaken.name}, which must run before it and has no copy`;

  let savesCall = trials.isDoneAfterPatch(policy);
  for (const first of predecessors) {
    const order = trials.compareOrders(first, policy);
    if (order === 'differs') return `${RANDOM_ORDER}, and its result depends on whether ${first.name} runs first`;
    if (order === 'unknown') return `${RANDOM_ORDER}, and it is not known whether its result depends on ${first.name}`;
    if (order === 'same-after-call') savesCall = false;
  }
  return { policy, savesCall };
}

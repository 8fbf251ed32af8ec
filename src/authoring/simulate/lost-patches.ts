/**
 * Finds the patches that a prefilter would lose. A mutating policy can declare that it changes nothing while its
 * variable `posternNeedsPatch` is false, and the prefilter then makes no call. If the policy would patch the object
 * after all, that patch is lost without a word. So `test` and `check` compare the two.
 */
import { compileExpression } from '#compiler/compile';
import type { AdmissionRequest } from '#engine/kubernetes';
import type { CompiledMutatingPolicy, CompiledPolicies } from '#engine/policy';
import { declaresNeedsPatch, NEEDS_PATCH } from '#engine/policy';
import { once } from '#engine/values';
import { decide, loadEngine } from '#runtime/admission';
import type { FactSource } from '#runtime/facts';

export interface LostPatch {
  readonly policy: string;
  readonly message: string;
}

/**
 * The policies that change a request's object though their variable is false. Each runs alone, on the object as it was sent.
 * `among` limits the search to the policies of these names.
 */
export type FindLostPatches = (
  request: AdmissionRequest,
  source: FactSource,
  among?: readonly string[],
) => Promise<readonly LostPatch[]>;

export function lostPatchFinder(compiled: CompiledPolicies): FindLostPatches {
  const alone = (policy: CompiledMutatingPolicy) =>
    once(() => loadEngine({ ...compiled, validating: [], mutating: [policy] }));
  const declaring = compiled.mutating
    .filter(declaresNeedsPatch)
    .map((policy) => ({ policy: policy.name, own: alone(policy), probe: alone(needsPatchProbe(policy)) }));
  return async (request, source, among) => {
    const lost: LostPatch[] = [];
    for (const { policy, own, probe } of declaring) {
      if (among && !among.includes(policy)) continue;
      const probed = await decide({ engine: probe(), phase: 'mutate', request, source });
      if (probed.kind === 'undecided' || !probed.outcome.verdict.allowed) continue;
      const done = await decide({ engine: own(), phase: 'mutate', request, source });
      const [change] = done.kind === 'undecided' ? [] : done.outcome.patch;
      if (!change) continue;
      const message = `\`${NEEDS_PATCH}\` of ${policy} is false, but the policy changes ${change.path}: behind a prefilter that patch is lost, so make the variable true for this object`;
      lost.push({ policy, message });
    }
    return lost;
  };
}

/** No object has this field, so the patch fails. */
const FAILING_PATCH = `[JSONPatch{op: 'remove', path: '/${NEEDS_PATCH}'}]`;

/**
 * The policy with one mutation that denies each request for which a prefilter would call: its match conditions hold, and
 * its variable, if it has one, is not false.
 */
export function needsPatchProbe(policy: CompiledMutatingPolicy): CompiledMutatingPolicy {
  const source = declaresNeedsPatch(policy)
    ? `variables.${NEEDS_PATCH} == false ? [] : ${FAILING_PATCH}`
    : FAILING_PATCH;
  const variables = policy.variables.map(({ name }) => ({ name }));
  const result = compileExpression(source, 'jsonPatch', { params: policy.paramKind !== undefined, variables });
  if (!result.ok) throw new Error(`the probe of ${NEEDS_PATCH} does not compile: ${result.error}`);
  const expression = { source, code: result.code, type: result.typeText };
  return { ...policy, failurePolicy: 'Fail', mutations: [{ patchType: 'JSONPatch', expression }] };
}

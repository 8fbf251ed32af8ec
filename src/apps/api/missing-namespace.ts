/** Tells whether the verdict of `decide` depends on a namespace that the sources lack, by the rules of `postern check`. */
import { couldSatisfy } from '#authoring/check/judge/mutation-reach.ts';
import { isDenial, openCheckFinder, overlaps, type UnknownFacts } from '#authoring/check/judge/open-checks.ts';
import { type Admission, combinePhases } from '#authoring/simulate';
import { type AdmissionRequest, NAMESPACE_NAME } from '#engine/kubernetes';
import type { CompiledPolicies, Decision } from '#engine/policy';
import type { FactSource } from '#runtime/facts';

/** `usual` is the answer for a namespace without labels. Returns why nothing can be decided, or `undefined`. */
export type FindNamespaceDoubt = (
  request: AdmissionRequest,
  usual: Admission,
  facts: FactSource,
) => Promise<string | undefined>;

export function namespaceDoubtFinder(compiled: CompiledPolicies): FindNamespaceDoubt {
  const findOpenChecks = openCheckFinder(compiled);

  return async (request, usual, facts) => {
    const cause = `the sources have no Namespace \`${request.namespace}\``;
    const unknown: UnknownFacts = {
      namespace: { labels: [NAMESPACE_NAME], cause, isAbsent: true },
      source: () => facts,
      causes: new Set(),
      hasOpenList: () => false,
    };
    // The sources count as having all params that exist.
    const lacksParams = false;
    const open = await findOpenChecks(request, usual, unknown, lacksParams);

    const mutations = open.filter(({ policy }) => compiled.mutating.some(({ name }) => name === policy));
    const validated = { isCreation: request.operation === 'CREATE', object: usual.validated ?? null };
    const isCertain = (denial: Decision): boolean =>
      !open.some(overlaps(denial)) &&
      !mutations.some(({ policy }) => couldSatisfy(compiled, policy, denial, validated));
    const denials = combinePhases(usual).decisions.filter(isDenial);
    if (denials.some(isCertain)) return undefined;

    const deciding = open.find(({ couldDeny }) => couldDeny) ?? (denials.length > 0 ? mutations[0] : undefined);
    return deciding && `${cause}, and the verdict of ${deciding.policy} depends on it: add it to the sources`;
  };
}

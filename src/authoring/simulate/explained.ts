/** Decides requests with an engine that can tell the story of each decision. */

import { type Application, createExplainer, type Explainer } from '#compiler/explain';
import { InputError } from '#engine/diagnostics';
import { type CompiledPolicies, clusterSelectorOf } from '#engine/policy';
import { type JsonObject, stringAt } from '#engine/values';
import type { Admission } from './whole-admission.ts';

/** Creates the explainer for these policies. Throws `InputError` when they cannot run. */
export function explainerOf(compiled: CompiledPolicies): Explainer {
  const explainer = createExplainer(compiled);
  if ('error' in explainer) throw new InputError(`the engine refuses the policies: ${explainer.error}`);
  return explainer;
}

/** The stories of both phases. */
export function storyOf(explainer: Explainer, { mutated, outcome }: Admission): readonly Application[] {
  return [...new Set([...(mutated ? [mutated] : []), outcome])].flatMap((one) => explainer.explain(one));
}

/**
 * Corrects the reason of each policy whose bindings are all for other clusters. The explainer has only the view of one
 * cluster, in which such a policy has no binding. `documents` are those of the policy files.
 */
export function notingOtherClusters(
  story: readonly Application[],
  documents: readonly { readonly object: JsonObject }[],
): readonly Application[] {
  return story.map((application) => {
    if (application.reason?.message !== NO_BINDING) return application;

    const selectors = documents
      .filter(({ object }) => stringAt(object, 'spec', 'policyName') === application.policy)
      .flatMap(({ object }) => clusterSelectorOf(object) ?? []);
    if (selectors.length === 0) return application;
    return {
      ...application,
      reason: { field: '', message: `it is bound only in other clusters: ${selectors.join('; ')}` },
    };
  });
}

const NO_BINDING = 'no binding names the policy';

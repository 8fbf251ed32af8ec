/** Decides requests with an engine that can tell the story of each decision. */

import { type Application, createExplainer, type Explainer } from '#compiler/explain';
import { InputError } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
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

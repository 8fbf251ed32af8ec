/**
 * Admits a request without `--missing-facts`. The files stand for the cluster, and open-checks.ts then finds what that
 * has left open.
 */
import { type Admission, couldMatch, decideThroughPhases, type Submission } from '#authoring/simulate';
import type { CompiledPolicies, Undecided } from '#engine/policy';
import type { Engine } from '#runtime/admission';
import type { FactSource } from '#runtime/facts';
import { labelSensitiveRules } from './assumed-namespace.ts';
import { type FileFacts, recordAskedFacts, unknownFactsOf } from './missing-facts.ts';
import { namespaceOfRequest } from './namespace-selectors.ts';
import { type OpenCheck, openCheckFinder } from './open-checks.ts';

export interface UsualAdmission {
  readonly result: Admission | Undecided;
  readonly open: readonly OpenCheck[];
  /** Lines for standard error. */
  readonly hints: readonly string[];
}

export type AdmitUsually = (submission: Submission, facts: FactSource) => Promise<UsualAdmission>;

/** Creates the function that admits requests. `files` is absent if the facts that it gets are complete. */
export function usualAdmitter(compiled: CompiledPolicies, engine: Engine, files: FileFacts | undefined): AdmitUsually {
  if (!files)
    return async (submission, facts) => ({
      result: await decideThroughPhases(engine, submission.request, facts, submission),
      open: [],
      hints: [],
    });

  const unknownIn = unknownFactsOf(files);
  const findOpenChecks = openCheckFinder(compiled);
  const labelRules = labelSensitiveRules(compiled);

  return async (submission, facts) => {
    const { request } = submission;
    const asked = recordAskedFacts(facts);
    const result = await decideThroughPhases(engine, request, asked.facts, submission);

    const unknown = unknownIn(namespaceOfRequest(request));
    const lacksLabels = unknown.namespace && couldMatch(labelRules, request.resource.group, request.resource.resource);
    const needsTrial = result.kind === 'admission' && (lacksLabels || asked.lacksParams() || asked.hasLookedUp());
    const open = needsTrial ? await findOpenChecks(request, result, unknown, asked.lacksParams()) : [];
    return { result, open, hints: asked.hints() };
  };
}

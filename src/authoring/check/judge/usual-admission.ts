/**
 * Admits a request without `--missing-facts`. The files stand for the cluster, and open-checks.ts then finds what that
 * has left open.
 */
import { type Admission, decideThroughPhases, type Submission } from '#authoring/simulate';
import type { CompiledPolicies, Undecided } from '#engine/policy';
import type { Engine } from '#runtime/admission';
import type { FactSource } from '#runtime/facts';
import { type FileFacts, unknownFactsOf, watchingAccess } from './missing-facts.ts';
import { namespaceOfRequest } from './namespace-selectors.ts';
import { type OpenCheck, openCheckFinder } from './open-checks.ts';

export interface UsualAdmission {
  readonly result: Admission | Undecided;
  readonly open: readonly OpenCheck[];
  /** Lines for standard error. */
  readonly hints: readonly string[];
}

export type AdmitUsually = (submission: Submission, facts: FactSource) => Promise<UsualAdmission>;

/** Creates the function that admits requests. With `files` it reads those, and otherwise the facts that it gets, which must be complete. */
export function usualAdmitter(compiled: CompiledPolicies, engine: Engine, files: FileFacts | undefined): AdmitUsually {
  if (!files)
    return async (submission, facts) => ({
      result: await decideThroughPhases(engine, submission.request, facts, submission),
      open: [],
      hints: [],
    });

  const unknownIn = unknownFactsOf(files);
  const findOpenChecks = openCheckFinder(compiled);

  return async (submission) => {
    const { request } = submission;
    const unknown = unknownIn(namespaceOfRequest(request));
    const { facts, hints } = watchingAccess(unknown.source(), files.advice);
    const result = await decideThroughPhases(engine, request, facts, submission);

    const open = result.kind === 'admission' ? await findOpenChecks(request, result, unknown) : [];
    return { result, open, hints: hints() };
  };
}

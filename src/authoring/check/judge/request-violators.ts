/** Finds what a drafted exception has to name for each violation of one request. */
import { decideThroughPhases } from '#authoring/simulate';
import type { Decision } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { isUncovered } from '../drafts/failing-containers.ts';
import { failureCauses } from '../drafts/failure-causes.ts';
import { namesToExcept } from '../drafts/violators.ts';
import type { Violator } from '../results.ts';
import type { JudgeContext } from './context.ts';
import { type EvaluatedRequest, isWriterDependent } from './decision-findings.ts';
import { namespaceOfRequest } from './namespace-selectors.ts';

/**
 * Lists the violators among `decisions`. It finds the containers and values at fault by validating changed copies of
 * `stored`, the object that the validating phase saw.
 */
export async function findViolators(
  decisions: readonly Decision[],
  stored: JsonObject | null,
  evaluated: EvaluatedRequest,
  context: JudgeContext,
): Promise<readonly Violator[]> {
  const { request, origin } = evaluated;
  const { engine, facts, compiled } = context;
  const violations = decisions.filter(
    (decision) => isUncovered(decision) && !isWriterDependent(decision, evaluated, context),
  );

  const causesOf = failureCauses(stored, compiled, async (change) => {
    const changed = { ...request, object: change(stored), oldObject: change(request.oldObject ?? null) };
    const trial = await decideThroughPhases(engine, changed, facts, { phases: ['validate'] });
    return trial.kind === 'undecided' ? undefined : trial.outcome;
  });

  const violators: Violator[] = [];
  for (const { policy, check } of violations) {
    const failure = { policy, ...(check && { check }) };
    const causes = await causesOf(failure);
    for (const named of namesToExcept(request.object ?? request.oldObject ?? {}, origin.creator))
      violators.push({ ...failure, namespace: namespaceOfRequest(request), ...causes, ...named });
  }
  return violators;
}

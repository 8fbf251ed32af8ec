/**
 * The audit judges a stored object as if it were created now, and so with the patches of today's mutating policies. A
 * Pod that is older than those never got them, and runs on as a violator. This finds its violations.
 */
import { isSkipped, judgeFor, type ObjectResult, type ObjectToJudge } from '#authoring/check';
import { once } from '#engine/values';
import { objectionsOf, type WorkloadObjection } from './findings.ts';

/**
 * Begins the message of such a violation. Its result is `audited`, because the next request for the object gets the
 * patch, and is neither denied nor warned.
 *
 * Only this text marks such a finding in a stored audit, and `apps/cli/pages/explain-workload.ts` tests for it. With
 * other words, it would miss those that are stored already.
 */
export const NEVER_PATCHED = 'it complies only through a patch that it never got, so recreate it: ';

const VIOLATIONS: readonly WorkloadObjection['result'][] = ['denied', 'warned', 'audited'];

/**
 * Creates a function that judges a stored object again without the mutating policies, and returns its violations. It
 * takes the object and its `usual` verdict, the one with patches. The result can repeat checks that fail in that
 * verdict too.
 */
export function unpatchedJudge(
  setup: Parameters<typeof judgeFor>[0],
): (subject: ObjectToJudge, usual: ObjectResult) => Promise<readonly WorkloadObjection[]> {
  const { compiled } = setup;
  const withoutPatches = once(() => judgeFor({ ...setup, compiled: { ...compiled, mutating: [] } }, () => undefined));

  return async (subject, usual) => {
    // A denied object shows no patch.
    const mayLackPatch = !isSkipped(usual) && ((usual.patch?.length ?? 0) > 0 || usual.result === 'denied');
    if (!mayLackPatch || compiled.mutating.length === 0) return [];

    const stored = await withoutPatches()(subject);
    if (isSkipped(stored)) return [];

    // The next Pods of a workload will get their patches. Those that run are judged themselves.
    const findings = stored.findings
      .filter(({ dependent }) => dependent === undefined)
      .map((finding) => ({ ...finding, message: NEVER_PATCHED + finding.message }));
    return objectionsOf({ ...stored, findings })
      .filter(({ result }) => VIOLATIONS.includes(result))
      .map((objection) => ({ ...objection, result: 'audited' }));
  };
}

/**
 * Judges each object by two sets of policies. Used by `diff`, `upgrade-check`, a plan's impact and a shadow's audit.
 *
 * A workload is also judged by its *dependents*, the objects that controllers would create for it, such as a simulated
 * Pod.
 */
import { combinePhases } from '#authoring/simulate';
import { stringifyJson } from '#engine/values';
import { isSkipped, type ObjectResult, type ObjectToJudge, type SkippedInput } from '../results.ts';
import { believingRealPods } from '../stored/real-pods.ts';
import type { JudgedRequest } from './context.ts';
import { judgeFor, judgeWithRequests, type Setup } from './judge.ts';
import { findPatchChanges, type PatchChange } from './patch-changes.ts';

export interface BothResults {
  readonly was: ObjectResult;
  readonly now: ObjectResult;
  /** Where the two sets patch the object or its dependents differently, each as `<kind> <path>`. */
  readonly patched: readonly string[];
  /** Finds the same with policies and values. If `after` is `withoutDetails`, the values are fit to be published. */
  patchChanges(): readonly PatchChange[];
}

/**
 * Creates a function that judges a subject with both setups. Await each call before the next one, because the calls
 * share state. `note` gets the lines for standard error, only from `after`.
 */
export function judgeBoth(
  before: Setup,
  after: Setup,
  note: (text: string) => void,
): (subject: ObjectToJudge | SkippedInput) => Promise<BothResults> {
  const byBefore = patchRecordingJudge(before, () => undefined);
  const byAfter = patchRecordingJudge(after, note);
  // These let a cluster's real Pods refute findings about simulated ones. Each remembers the results of one setup.
  const correctBefore = believingRealPods();
  const correctAfter = believingRealPods();

  return async (subject) => {
    const was = await byBefore(subject);
    const now = await byAfter(subject);
    const paths = new Set([...was.patch.keys(), ...now.patch.keys()]);
    const patched = [...paths].filter((path) => was.patch.get(path) !== now.patch.get(path));

    // The cluster's real Pods have the patches of `before`. So they cannot refute a finding that a simulated Pod gets
    // only with other patches.
    const correctedWas = correctBefore(subject, was.result);
    const correctedNow = correctAfter(subject, now.result);
    const isCausedByPatches = patched.length > 0 && hasNewFinding(was.result, now.result);

    const patchChanges = (): readonly PatchChange[] =>
      patched.length === 0
        ? []
        : findPatchChanges(
            { ...was, compiled: before.compiled },
            { ...now, compiled: after.compiled },
            after.withoutDetails,
          );
    return { was: correctedWas, now: isCausedByPatches ? now.result : correctedNow, patched, patchChanges };
  };
}

function hasNewFinding(was: ObjectResult, now: ObjectResult): boolean {
  if (isSkipped(was) || isSkipped(now)) return false;
  return now.findings.some(
    ({ policy, check }) => !was.findings.some((old) => old.policy === policy && old.check === check),
  );
}

interface RecordedResult {
  readonly result: ObjectResult;
  readonly requests: readonly JudgedRequest[];
  /** Maps `<kind> <path>` to the JSON of the operations there. */
  readonly patch: ReadonlyMap<string, string>;
}

/** Creates a judge that also collects the patches. */
function patchRecordingJudge(
  setup: Setup,
  note: (text: string) => void,
): (subject: ObjectToJudge | SkippedInput) => Promise<RecordedResult> {
  const judge = judgeFor(setup, note);

  return async (subject) => {
    const { result, requests } = await judgeWithRequests(judge, subject);
    const kind = isSkipped(subject) ? '' : String(subject.object['kind']);
    const patch = new Map<string, string>();
    for (const { answer, dependent } of requests) {
      if (answer.kind !== 'admission') continue;

      for (const operation of combinePhases(answer).patch) {
        // A creation and a restart can patch the same path.
        const key = `${dependent ?? kind} ${operation.path}`;
        patch.set(key, `${patch.get(key) ?? ''}${stringifyJson(operation)}`);
      }
    }
    return { result, requests, patch };
  };
}

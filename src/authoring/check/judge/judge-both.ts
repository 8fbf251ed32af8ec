/**
 * Judges each object by two sets of policies. Used by `diff`, `upgrade-check`, a plan's impact and a shadow's audit.
 */
import { combined } from '#authoring/simulate';
import { stringifyJson } from '#engine/values';
import { isSkipped, type ObjectResult, type ObjectToJudge, type Skipped } from '../results.ts';
import { believingRealPods } from '../stored/real-pods.ts';
import { judgeFor, type Setup } from './judge.ts';

export interface BothResults {
  readonly was: ObjectResult;
  readonly now: ObjectResult;
  /** Where the two sets patch the object or its dependents differently, each as `<kind> <path>`. */
  readonly patched: readonly string[];
}

/**
 * Creates a function that judges a subject with both setups. Await each call before the next one, because the calls
 * share state. `note` gets the lines for standard error, only from `after`.
 */
export function judgeBoth(
  before: Setup,
  after: Setup,
  note: (text: string) => void,
): (subject: ObjectToJudge | Skipped) => Promise<BothResults> {
  const [byBefore, byAfter] = [withPatches(before, () => undefined), withPatches(after, note)];
  // These let a cluster's real Pods refute findings about simulated ones. Each remembers the results of one setup.
  const [believeBefore, believeAfter] = [believingRealPods(), believingRealPods()];

  return async (subject) => {
    const [was, now] = [await byBefore(subject), await byAfter(subject)];
    const paths = new Set([...was.patch.keys(), ...now.patch.keys()]);
    const patched = [...paths].filter((path) => was.patch.get(path) !== now.patch.get(path));

    // The cluster's real Pods have the patches of `before`. So they cannot refute a finding that a simulated Pod gets
    // only with other patches.
    const believed = believeAfter(subject, now.result);
    const isCausedByPatches = patched.length > 0 && hasNewFinding(was.result, now.result);
    return { was: believeBefore(subject, was.result), now: isCausedByPatches ? now.result : believed, patched };
  };
}

function hasNewFinding(was: ObjectResult, now: ObjectResult): boolean {
  if (isSkipped(was) || isSkipped(now)) return false;
  return now.findings.some(
    ({ policy, check }) => !was.findings.some((old) => old.policy === policy && old.check === check),
  );
}

/** Creates a judge that also collects the patches. `patch` maps `<kind> <path>` to the JSON of the operations there. */
function withPatches(
  setup: Setup,
  note: (text: string) => void,
): (subject: ObjectToJudge | Skipped) => Promise<{ result: ObjectResult; patch: ReadonlyMap<string, string> }> {
  let [patch, kind] = [new Map<string, string>(), ''];
  const judge = judgeFor(setup, note, {
    watch(answer, dependent = kind) {
      for (const operation of answer.kind === 'admission' ? combined(answer).patch : []) {
        // A creation and a restart can patch the same path.
        const key = `${dependent} ${operation.path}`;
        patch.set(key, `${patch.get(key) ?? ''}${stringifyJson(operation)}`);
      }
    },
  });
  return async (subject) => {
    [patch, kind] = [new Map(), isSkipped(subject) ? '' : String(subject.object['kind'])];
    return { result: await judge(subject), patch };
  };
}

/** Judges the stored objects of one cluster, by one set of policies or by two. It holds one page of objects at a time. */
import { setImmediate } from 'node:timers/promises';
import { isSkipped, judgeFor, type ObjectToJudge, objectsInCluster, type Workload, workloadOf } from '#authoring/check';
import { combined } from '#authoring/simulate';
import type { NamedRule } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { stringifyJson } from '#engine/values';
import { type Change, differenceOf, effectOf, type Verdicts } from './changes.ts';
import { type AuditFinding, type Gap, type Objection, objectionsOf, withObjections } from './findings.ts';
import { type AuditReader, gapOf } from './reader.ts';
import type { Surroundings } from './surroundings.ts';

export interface ScanRequest {
  /** Views of the cluster, with its version and without its excluded namespaces. */
  readonly present: CompiledPolicies;
  readonly next?: CompiledPolicies | undefined;
  /** It reads what these match, and the workloads that lead to that. */
  readonly rules: readonly NamedRule[];
  /** Where `next` is a shadow: the rules of `present`. A gap that these do not need is the shadow's. */
  readonly enforcedRules?: readonly NamedRule[];
  /** It stops at so many objections, of both sets together. */
  readonly mostFindings: number;
  /** Called now and then with the number of objects so far. It returns why the scan must stop, if it must. */
  onProgress(objects: number): string | undefined;
}

export interface Scan {
  /** The objects that were read, and those of them that were judged. */
  readonly objects: number;
  readonly judged: number;
  /** Of `present`. */
  readonly findings: readonly AuditFinding[];
  /** Empty without `next`. */
  readonly changes: readonly Change[];
  readonly gaps: readonly Gap[];
}

/** Objects between two turns of the event loop: the sender must go on sending snapshots meanwhile. */
const BATCH = 25;
const NO_VERDICTS: Verdicts = { present: [], next: [], patched: [] };

/** Throws `InputError` when the cluster does not say which resources it has. */
export async function scanCluster(reader: AuditReader, around: Surroundings, request: ScanRequest): Promise<Scan> {
  const { present, next, rules, enforcedRules, mostFindings } = request;
  const judge = verdictsBy(present, next, around);
  const workloads = new Map<string, Verdicts>();
  const gaps = [...around.gaps];
  let [objects, judged, kept] = [0, 0, 0];
  for await (const listed of objectsInCluster(reader, rules, { withWorkloads: true, byTemplate: true })) {
    if ('error' in listed) {
      const isOfShadow = enforcedRules && !listed.isNeededBy(enforcedRules);
      if (listed.isNeededBy(rules))
        gaps.push({ ...gapOf(listed.name, listed.error), ...(isOfShadow && { isOfShadow }) });
      continue;
    }
    if (objects % BATCH === 0) await setImmediate();
    const stop = kept >= mostFindings ? `it has ${kept} findings, the most that it keeps` : request.onProgress(objects);
    if (stop !== undefined) {
      gaps.push({ code: 'limit', what: 'the scan', reason: `it stopped after ${objects} objects: ${stop}` });
      break;
    }
    objects++;
    const { toJudge } = listed;
    if (!toJudge) continue;
    judged++;
    const found = await judge(toJudge);
    if (sizeOf(found) === 0) continue;
    const key = JSON.stringify(workloadOf(toJudge.object));
    const known = workloads.get(key) ?? NO_VERDICTS;
    const all = joined(known, found);
    workloads.set(key, all);
    kept += sizeOf(all) - sizeOf(known);
  }
  const difference = next && differenceOf(present, next);
  const [findings, changes] = [[] as AuditFinding[], [] as Change[]];
  for (const [key, verdicts] of workloads) {
    const workload: Workload = JSON.parse(key);
    const effect = difference && effectOf(verdicts, difference);
    findings.push(...verdicts.present.map((one) => ({ ...workload, ...one })));
    if (effect) changes.push({ ...workload, ...effect });
  }
  return { objects, judged, findings, changes, gaps };
}

function sizeOf({ present, next, patched }: Verdicts): number {
  return present.length + next.length + patched.length;
}

function joined(known: Verdicts, more: Verdicts): Verdicts {
  return {
    present: withObjections(known.present, more.present),
    next: withObjections(known.next, more.next),
    patched: [...new Set([...known.patched, ...structuredClone(more.patched)])],
  };
}

function verdictsBy(
  present: CompiledPolicies,
  next: CompiledPolicies | undefined,
  around: Surroundings,
): (subject: ObjectToJudge) => Promise<Verdicts> {
  const [byPresent, byNext] = [answersBy(present, around), next && answersBy(next, around)];
  return async (subject) => {
    const [was, now] = [await byPresent(subject), await byNext?.(subject)];
    if (!now) return { ...NO_VERDICTS, present: was.objections };
    const paths = [...was.patch.keys(), ...now.patch.keys()];
    const patched = paths.filter((path) => was.patch.get(path) !== now.patch.get(path));
    return { present: was.objections, next: now.objections, patched };
  };
}

interface Answer {
  readonly objections: readonly Objection[];
  /** The operations for the object and for what controllers create from it, by `<kind> <path>`. */
  readonly patch: ReadonlyMap<string, string>;
}

/** The function that it returns takes one subject at a time. */
function answersBy(
  compiled: CompiledPolicies,
  { facts, objects }: Surroundings,
): (one: ObjectToJudge) => Promise<Answer> {
  let [patch, kind] = [new Map<string, string>(), ''];
  const judge = judgeFor(
    { compiled, objects, facts, user: undefined, isDraft: false, withoutDetails: true },
    () => undefined,
    {
      watch(answer, dependent = kind) {
        for (const operation of answer.kind === 'admission' ? combined(answer).patch : [])
          patch.set(`${dependent} ${operation.path}`, stringifyJson(operation));
      },
    },
  );
  return async (subject) => {
    [patch, kind] = [new Map(), String(subject.object['kind'])];
    const result = await judge(subject);
    const objections: readonly Objection[] = isSkipped(result)
      ? [{ policy: '', check: '', result: 'undecided', message: 'it has variables to substitute' }]
      : objectionsOf(result);
    return { objections, patch };
  };
}

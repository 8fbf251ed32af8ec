/**
 * Judges the stored objects of one cluster, by one set of policies or by two. It holds one page of objects at a time.
 */
import { setImmediate } from 'node:timers/promises';
import {
  believingRealPods,
  distinctPatchChanges,
  judgeBoth,
  judgeFor,
  type ObjectToJudge,
  objectsInCluster,
  type PatchChange,
  type StoredWorkload,
  workloadOf,
} from '#authoring/check';
import type { NamedRule } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { compareViews, noticedEffect, type Verdicts, type WorkloadChange } from './changes.ts';
import {
  type AuditFinding,
  type AuditGap,
  isSameCheck,
  objectionsOf,
  type WorkloadObjection,
  withObjections,
} from './findings.ts';
import { type AuditReader, gapOf } from './reader.ts';
import type { AuditSurroundings } from './surroundings.ts';
import { unpatchedJudge } from './unpatched.ts';

export interface ScanRequest {
  /** The views of the cluster, for its Kubernetes version and without its excluded namespaces. */
  readonly present: CompiledPolicies;
  readonly next?: CompiledPolicies | undefined;
  /** The scan reads the objects that these rules match, and the workloads that create such objects. */
  readonly rules: readonly NamedRule[];
  /**
   * Set if `next` is a shadow: the rules of `present`. A gap that these rules do not need is marked as the shadow's.
   */
  readonly enforcedRules?: readonly NamedRule[];
  /** Filters the workloads for which findings, and changes, are kept. By default they are kept for all. */
  readonly keeps?:
    | { findings(workload: StoredWorkload): boolean; changes(workload: StoredWorkload): boolean }
    | undefined;
  /**
   * Asks for `patchChanges`, and not for the violations that a patch would cure. A sender must not set it, because its
   * audit is stored, and may hold no value of an object.
   */
  readonly isForImpact?: true;
  /** The scan stops at this many objections, counting both sets of policies together. */
  readonly mostFindings: number;
  /** Called now and then with the number of objects so far. It returns why the scan must stop, if it must. */
  onProgress(objects: number): string | undefined;
}

/** The fields of a workload or its Pods that are patched differently, with the values that may be published. */
export interface WorkloadPatchChanges extends Omit<StoredWorkload, 'apiVersion'> {
  readonly fields: readonly PatchChange[];
}

export interface Scan {
  /** The objects that were read, and those of them that were judged. */
  readonly objects: number;
  readonly judged: number;
  /** The findings under the `present` policies. */
  readonly findings: readonly AuditFinding[];
  /** Empty without `next`. */
  readonly changes: readonly WorkloadChange[];
  /** Only with `isForImpact`, and absent if there are none. */
  readonly patchChanges?: readonly WorkloadPatchChanges[];
  readonly gaps: readonly AuditGap[];
}

interface ScanFindings extends Verdicts {
  /** Violations of the stored objects that a patch would cure. They deny no request, so an impact omits them. */
  readonly unpatched: readonly WorkloadObjection[];
  /** The changed patches of the workload's own object, including the Pods that it would create. */
  readonly ownChanges: readonly PatchChange[];
  /**
   * Those of the objects that it has created. They count only without `ownChanges`, because these objects have the
   * present patches already, and no new Pod is patched twice.
   */
  readonly dependentChanges: readonly PatchChange[];
}

const NO_VERDICTS: ScanFindings = {
  present: [],
  next: [],
  patched: [],
  unpatched: [],
  ownChanges: [],
  dependentChanges: [],
};

/**
 * Lists and judges a cluster's objects, and merges the results of each workload. A resource that cannot be listed, or a
 * stop at a limit, becomes a gap. Throws `InputError` if the cluster does not say which resources it has.
 */
export async function scanCluster(
  reader: AuditReader,
  surroundings: AuditSurroundings,
  request: ScanRequest,
): Promise<Scan> {
  const { next, rules, enforcedRules, mostFindings, keeps } = request;
  const judge = createJudge(request, surroundings, reader);
  const workloads = new Map<string, ScanFindings>();
  const gaps = [...surroundings.gaps];
  let objects = 0;
  let judged = 0;
  let keptFindings = 0;

  for await (const listed of objectsInCluster(reader, rules, { withWorkloads: true, byTemplate: true })) {
    if ('error' in listed) {
      const isOfShadow = enforcedRules && !listed.isNeededBy(enforcedRules);
      if (listed.isNeededBy(rules))
        gaps.push({ ...gapOf(listed.name, listed.error), ...(isOfShadow && { isOfShadow }) });
      continue;
    }

    const stop =
      keptFindings >= mostFindings
        ? `it has ${keptFindings} findings, the most that it keeps`
        : request.onProgress(objects);
    if (stop !== undefined) {
      gaps.push({ code: 'limit', what: 'the scan', reason: `it stopped after ${objects} objects: ${stop}` });
      break;
    }

    objects++;
    // With `byTemplate`, only one of the Pods of a template is judged.
    const { toJudge } = listed;
    if (!toJudge) continue;
    const workload = workloadOf(toJudge.object);
    const isWanted = !keeps || keeps.findings(workload) || (next && keeps.changes(workload));
    if (!isWanted) continue;

    // Yield to the event loop. The sender's snapshots share this thread, and one upload takes dozens of turns, so each
    // turn must be short.
    await setImmediate();
    judged++;

    const found = await judge(toJudge);
    if (findingCount(found) === 0) continue;
    const key = JSON.stringify(workload);
    const known = workloads.get(key) ?? NO_VERDICTS;
    const all = joinFindings(known, found);
    workloads.set(key, all);
    keptFindings += findingCount(all) - findingCount(known);
  }

  return { objects, judged, ...listResults(workloads, request), gaps };
}

/** Turns each workload's verdicts into its findings and its change. The keys of `workloads` are their JSON. */
function listResults(
  workloads: ReadonlyMap<string, ScanFindings>,
  { present, next, keeps }: ScanRequest,
): Pick<Scan, 'findings' | 'changes' | 'patchChanges'> {
  const difference = next && compareViews(present, next);
  const findings: AuditFinding[] = [];
  const changes: WorkloadChange[] = [];
  const patchChanges: WorkloadPatchChanges[] = [];

  for (const [key, verdicts] of workloads) {
    const workload: StoredWorkload = JSON.parse(key);
    const effect = difference && noticedEffect(verdicts, difference);
    if (keeps?.findings(workload) !== false)
      findings.push(...presentObjections(verdicts).map((objection) => ({ ...workload, ...objection })));
    if (!effect || keeps?.changes(workload) === false) continue;
    changes.push({ ...workload, ...effect });

    const { kind, namespace, name } = workload;
    const fields = verdicts.ownChanges.length > 0 ? verdicts.ownChanges : verdicts.dependentChanges;
    if (fields.length > 0) patchChanges.push({ kind, namespace, name, fields });
  }
  return { findings, changes, ...(patchChanges.length > 0 && { patchChanges }) };
}

/** Returns a workload's violations under the present policies, including those that a patch would cure. */
function presentObjections({ present, unpatched }: ScanFindings): readonly WorkloadObjection[] {
  return [...present, ...unpatched.filter((objection) => !present.some((known) => isSameCheck(known, objection)))];
}

function findingCount(found: ScanFindings): number {
  const { next, patched } = found;
  return presentObjections(found).length + next.length + patched.length;
}

function joinFindings(known: ScanFindings, more: ScanFindings): ScanFindings {
  return {
    unpatched: withObjections(known.unpatched, more.unpatched),
    present: withObjections(known.present, more.present),
    next: withObjections(known.next, more.next),
    patched: [...new Set([...known.patched, ...structuredClone(more.patched)])],
    ownChanges: [...known.ownChanges, ...more.ownChanges],
    dependentChanges: distinctPatchChanges([...known.dependentChanges, ...more.dependentChanges]),
  };
}

/** Creates the function that judges one stored object by the `present` policies and, if given, by the `next` ones. */
function createJudge(
  { present, next, isForImpact }: ScanRequest,
  { facts, objects }: AuditSurroundings,
  { isInventory }: AuditReader,
): (subject: ObjectToJudge) => Promise<ScanFindings> {
  const setup = { objects, facts, isInventory, user: undefined, isDraft: false, withoutDetails: true };
  const judgeUnpatched = unpatchedJudge({ ...setup, compiled: present });
  if (!next) {
    const judge = judgeFor({ ...setup, compiled: present }, () => undefined);
    // Drops the findings about a workload's simulated Pod that none of its real Pods has.
    const believe = believingRealPods();
    return async (subject) => {
      const verdict = believe(subject, await judge(subject));
      return { ...NO_VERDICTS, present: objectionsOf(verdict), unpatched: await judgeUnpatched(subject, verdict) };
    };
  }
  const judge = judgeBoth({ ...setup, compiled: present }, { ...setup, compiled: next }, () => undefined);
  return async (subject) => {
    const { was, now, patched, patchChanges } = await judge(subject);
    // Clone them: V8 may hold a value as a slice of the API server's response, which would keep that in memory.
    const changes = isForImpact && patched.length > 0 ? structuredClone(patchChanges()) : [];
    const isOwn = workloadOf(subject.object).kind === subject.object['kind'];
    return {
      present: objectionsOf(was),
      next: objectionsOf(now),
      patched,
      ownChanges: isOwn ? changes : [],
      dependentChanges: isOwn ? [] : changes,
      unpatched: isForImpact ? [] : await judgeUnpatched(subject, was),
    };
  };
}

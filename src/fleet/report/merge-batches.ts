/** Adds batches up as they are read, so that memory follows the number of different records. */
import {
  joinRecords,
  type PatchRecord,
  type RequestRecord,
  renamed,
  type Violation,
  type ViolationBatch,
  withoutGeneratedName,
} from '#runtime/bundle';

export interface BatchMerger {
  add(batch: ViolationBatch): void;
  /** Equal records of one day are one. It always has `patches`. */
  result(): ViolationBatch;
}

/**
 * Without `isDetailed`, violations lose their revision, workload and `deniedByError`, so that a day has one for each object and message.
 * And equal patches of all days and revisions are one.
 */
export function createMerger(isDetailed = false, isKept: (record: RequestRecord) => boolean = () => true): BatchMerger {
  const violations = new Map<string, Violation>();
  const patches = new Map<string, PatchRecord>();
  const matched = new Map<string, number>();
  /** Many objects get the same message. One copy of it is kept. */
  const messages = new Map<string, string>();
  let [reviews, dropped, throttled, droppedPatches] = [0, 0, 0, 0];

  /** Without its workload, a row is known by its name. So a workload keeps one Pod's name for all days and policies. */
  const firstNames = new Map<string, string>();
  const withFirstName = (violation: Violation): Violation => {
    const { resource, namespace, workload, name = '' } = violation;
    const key = `${resource} ${namespace} ${workload}`;
    if (!firstNames.has(key)) firstNames.set(key, name);
    return renamed(violation, firstNames.get(key) ?? name);
  };

  const addViolation = (read: Violation): void => {
    const violation = !isDetailed && read.byWorkload ? withFirstName(read) : read;
    const message = messages.get(violation.message) ?? violation.message;
    messages.set(message, message);

    const kept = { ...(isDetailed ? violation : withoutDetails(violation)), message };
    const counted = withoutGeneratedName(kept);
    const key = keyOf(counted, kept.binding, kept.check, kept.action, kept.deniedByError, counted.message);
    const known = violations.get(key);
    violations.set(key, known ? joinRecords(known, kept) : kept);
  };

  const addPatch = (patch: PatchRecord): void => {
    const counted = isDetailed ? patch : { ...patch, time: '', revision: 0 };
    const key = keyOf(counted, patch.paths, patch.morePaths, patch.exception, patch.expires);
    const known = patches.get(key);
    patches.set(key, known ? joinRecords(known, patch) : patch);
  };

  return {
    add(batch) {
      reviews += batch.reviews;
      dropped += batch.dropped;
      throttled += batch.throttled ?? 0;
      droppedPatches += batch.droppedPatches ?? 0;
      for (const [policy, count] of batch.matched) matched.set(policy, count + (matched.get(policy) ?? 0));
      batch.violations.filter(isKept).forEach(addViolation);
      batch.patches?.filter(isKept).forEach(addPatch);
    },
    result: () => ({
      reviews,
      dropped,
      ...(throttled > 0 && { throttled }),
      matched,
      violations: [...violations.values()],
      patches: [...patches.values()],
      ...(droppedPatches > 0 && { droppedPatches }),
    }),
  };
}

function keyOf(record: RequestRecord, ...own: readonly unknown[]): string {
  const { time, revision, policy, operation, resource, namespace, name, workload } = record;
  return JSON.stringify([time.slice(0, 10), revision, policy, operation, resource, namespace, name, workload, own]);
}

function withoutDetails({ revision, workload, deniedByError, byWorkload, ...rest }: Violation): Violation {
  return rest;
}

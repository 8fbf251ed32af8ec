/** Adds batches up as they are read, so that memory follows the number of different records. */
import { order } from '#engine/values';
import {
  hasGeneratedName,
  joinRecords,
  type PatchRecord,
  patchIdentity,
  type RequestRecord,
  renamed,
  type Violation,
  type ViolationBatch,
  violationIdentity,
  withoutGeneratedName,
} from '#runtime/bundle';

export interface BatchMerger {
  add(batch: ViolationBatch): void;
  /** Equal records of one day are one. It always has `patches`. */
  result(): ViolationBatch;
}

/**
 * Creates a merger of batches of records. With `isDetailed`, the result has the same records however the batches are
 * ordered and grouped, so that it can be cached. Only the Pods of a workload then count together, under the name of the
 * earliest.
 *
 * Without it, violations lose their revision, workload and `deniedByError`, so that a day has one for each object and
 * message. The Jobs of a CronJob count together too, and equal patches of all days are one.
 */
export function createBatchMerger(
  isDetailed = false,
  isKept: (record: RequestRecord) => boolean = () => true,
): BatchMerger {
  const violations = new Map<string, Violation>();
  const patches = new Map<string, PatchRecord>();
  const matched = new Map<string, number>();
  /** Many objects get the same message. One copy of it is kept. */
  const messages = new Map<string, string>();
  let [reviews, dropped, throttled, droppedPatches] = [0, 0, 0, 0];

  /** Without its workload, a row is known by its name. So a workload keeps one Pod's name for all days and policies. */
  const firstNames = new Map<string, string>();
  const summarized = (violation: Violation): Violation => {
    const { resource, namespace, workload, name = '', count, byWorkload } = violation;
    if (!byWorkload && !isRunOfCronJob(violation)) return withoutDetails(violation);

    const key = `${resource} ${namespace} ${workload}`;
    const firstName = firstNames.get(key) ?? name;
    firstNames.set(key, firstName);

    const countsOthers = firstName !== name || (byWorkload && count > 1);
    return { ...withoutDetails(renamed(violation, firstName)), ...(countsOthers && { byWorkload: true }) };
  };

  const addViolation = (read: Violation): void => {
    const violation = isDetailed ? withOwnJobName(read) : summarized(read);
    const message = messages.get(violation.message) ?? violation.message;
    messages.set(message, message);

    const kept = { ...violation, message };
    const counted = isDetailed ? withoutGeneratedName(kept) : kept;
    const key = violationIdentity(counted);
    const known = violations.get(key);
    violations.set(key, known ? joinViolations(known, kept) : kept);
  };

  const addPatch = (patch: PatchRecord): void => {
    const counted = isDetailed ? patch : { ...patch, time: '' };
    const key = patchIdentity(counted);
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

/**
 * Sorts the chosen records by their first requests, whatever files and roll-ups they came from. They swap places only
 * with each other, so the other records stay where they are.
 */
export function inOrderOfTime(batch: ViolationBatch, isChosen: (record: RequestRecord) => boolean): ViolationBatch {
  const sorted = <Record extends RequestRecord>(records: readonly Record[] = []): readonly Record[] => {
    const chosen = records.filter(isChosen).sort((a, b) => order(a.time, b.time) || order(contentOf(a), contentOf(b)));

    let next = 0;
    return records.map((record) => (isChosen(record) ? (chosen[next++] ?? record) : record));
  };
  return { ...batch, violations: sorted(batch.violations), patches: sorted(batch.patches) };
}

function contentOf(record: RequestRecord): string {
  return JSON.stringify(record, Object.keys(record).sort());
}

/** The name is that of the earlier record, so it does not depend on which of them was read first. */
function joinViolations(known: Violation, added: Violation): Violation {
  const isAddedEarlier = (order(added.time, known.time) || order(added.name ?? '', known.name ?? '')) < 0;
  const joined = isAddedEarlier ? joinRecords(added, known) : joinRecords(known, added);
  return known.byWorkload || added.byWorkload ? { ...joined, byWorkload: true } : joined;
}

function isRunOfCronJob(violation: Violation): boolean {
  return violation.resource === 'jobs.batch' && hasGeneratedName(violation);
}

/** A record can count the Jobs of a CronJob together. With only one request, it is still about one Job. */
function withOwnJobName(violation: Violation): Violation {
  const { byWorkload: _, ...single } = violation;
  return violation.count === 1 && isRunOfCronJob(violation) ? single : violation;
}

function withoutDetails({ revision, workload, deniedByError, byWorkload, ...rest }: Violation): Violation {
  return rest;
}

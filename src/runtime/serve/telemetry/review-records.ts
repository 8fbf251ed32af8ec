/**
 * Turns one review into the records that are kept in the store: violations for `violation-log.ts`, and patches for
 * `pending-patches.ts`. `postern report` and `postern why` read them.
 *
 * Anybody who may read the store sees these records, so they must not have the user's name.
 */
import { type Decision, keepingNote } from '#engine/policy';
import { hasGeneratedName, type PatchRecord, type RequestRecord, type Violation } from '#runtime/bundle';
import type { ReviewSubject } from './log.ts';
import { withoutUsername } from './without-username.ts';
import { hasUsualName } from './workload.ts';

/** What is known of an answered review: its fields for the log, and some more. */
export interface ReviewRecord extends Partial<ReviewSubject> {
  /** The policies that were evaluated. */
  readonly matched: readonly string[];
  readonly revision?: number | undefined;
  /** Who sent the request. It is only used to remove that name from messages and paths. */
  readonly username?: string | undefined;
}

/** A record without its times and its count, so that it is equal for repetitions of a request. */
export type Uncounted<Record extends RequestRecord> = Omit<Record, 'time' | 'last' | 'count'>;

/** Strongest first. */
const ACTIONS: readonly Decision['action'][] = ['Deny', 'Error', 'Warn', 'Audit'];

/**
 * Returns the violations of a review, without the user's name. A binding can deny, warn and audit with one message:
 * only its strongest action is recorded.
 */
export function violationsOf(review: ReviewRecord): readonly Uncounted<Violation>[] {
  const { decisions = [], undecided, username } = review;
  if (decisions.length === 0 && undecided === undefined) return [];

  const named = requestOf(review, review.name);
  // Only Pods with generated names count together under their workload. Jobs keep their names, because the controller
  // of a CronJob retries a denied Job under the same one.
  const request =
    named.resource === 'pods' && hasGeneratedName(named) ? { ...named, byWorkload: true as const } : named;
  const anonymize = (message: string): string => keepingNote(message, (text) => withoutUsername(text, username));

  // `Error` and `Undecided` do not say by themselves whether the request was refused, so their records get this mark.
  const errorDenialMark = review.allowed === false && ({ deniedByError: true } as const);

  const strongest = new Map<string, Uncounted<Violation>>();
  if (undecided !== undefined)
    strongest.set('', {
      policy: '',
      action: 'Undecided',
      message: anonymize(undecided),
      ...errorDenialMark,
      ...request,
    });

  // Go from the strongest action to the weakest, so that the first record for a key is the one to keep.
  for (const action of ACTIONS) {
    const ofAction = decisions.filter((decision) => decision.action === action);
    for (const { policy, binding, check, message, ignored } of ofAction) {
      const key = JSON.stringify([policy, binding, check, message]);
      if (strongest.has(key)) continue;

      const source = {
        policy,
        ...(binding === undefined ? {} : { binding }),
        ...(check === undefined ? {} : { check }),
      };
      const effect = action === 'Error' && !ignored && errorDenialMark;
      strongest.set(key, { ...source, action, message: anonymize(message), ...effect, ...request });
    }
  }
  return [...strongest.values()];
}

/** Returns one record for each mutating policy that changed the object, or that an exception has left out. */
export function patchesOf(review: ReviewRecord): readonly Uncounted<PatchRecord>[] {
  const { patches = [], excepted = [], username } = review;
  const request = requestOf(review, patchedName(review));
  return [
    ...patches.map((patch) => ({
      ...patch,
      paths: patch.paths.map((path) => withoutUsername(path, username)),
      ...request,
    })),
    ...excepted.map((exception) => ({ ...exception, paths: [], ...request })),
  ];
}

/**
 * Returns a key that is equal for reviews with the same `patchesOf`, and cheaper to make; `undefined` without patches.
 * It must cover each field that `requestOf` and `patchesOf` put into a record.
 */
export function keyOfPatches(review: ReviewRecord): string | undefined {
  const { patches, excepted, operation, resource, namespace, workload, revision } = review;
  if (!patches && !excepted) return undefined;
  return JSON.stringify([patches, excepted, operation, resource, namespace, patchedName(review), workload, revision]);
}

/**
 * Returns the object's name for a patch record. It is left out for the Pods of a workload, so that they count together,
 * unless `postern why` could then not find the record by the Pod's name.
 */
function patchedName({ workload, resource, name }: ReviewRecord): string | undefined {
  return workload !== undefined && resource === 'pods' && hasUsualName(workload, name ?? '') ? undefined : name;
}

/** Picks the fields that describe the request in each record. */
function requestOf(review: ReviewRecord, name: string | undefined): Omit<Uncounted<RequestRecord>, 'policy'> {
  const { operation = '', resource = '', namespace, workload, revision } = review;
  return {
    operation,
    resource,
    ...(namespace === undefined ? {} : { namespace }),
    ...(name === undefined ? {} : { name }),
    ...(workload === undefined ? {} : { workload }),
    ...(revision === undefined ? {} : { revision }),
  };
}

/**
 * Compares a line of the decision log with its *replay*: `postern check --explain --decision` judges the line's object
 * again, from a manifest or from the cluster (log-line.ts). The log has no objects, so the two can differ, and the
 * output must never present one as the other.
 */
import { oneLine } from '#authoring/output';
import type { Admission } from '#authoring/simulate';
import type { Outcome } from '#engine/policy';
import { stringAt } from '#engine/values';
import { policyPatches } from '#runtime/admission';
import type { LoggedReview } from './log-line.ts';
import type { ObjectToJudge } from './results.ts';

export interface Replay {
  readonly line: LoggedReview;
  readonly subject: ObjectToJudge;
  /** Which of the request's circumstances the flags, the cluster and the store have supplied. */
  readonly has: Readonly<Record<'user' | 'facts' | 'cluster' | 'bundle', boolean>>;
}

/** A request that the replay has made. `admission` is absent if it is undecided. */
interface ReplayedRequest {
  readonly dependent: string | undefined;
  readonly admission: Admission | undefined;
}

/** These fields are part of the JSON output, so they must keep their names. */
export interface ReplayComparison {
  readonly logged: Pick<LoggedReview, 'result' | 'time' | 'cluster' | 'revision' | 'phase' | 'reasons'>;
  /** What differs from the logged answer. Empty if the replay agrees. */
  readonly differences: readonly string[];
  /** What the function had for the real request, and the replay did not. */
  readonly lacked: readonly string[];
}

/** Compares a replay with its line of the log. `requests` are those of the subject and its dependents, in order. */
export function compareReplay(replay: Replay, requests: readonly ReplayedRequest[]): ReplayComparison {
  const { result, time, cluster, revision, phase, reasons } = replay.line;
  const request = requests.find(({ dependent }) => dependent === (isOfWorkload(replay) ? 'Pod' : undefined));
  return {
    logged: { result, time, cluster, ...(revision !== undefined && { revision }), phase, reasons },
    differences: differencesOf(replay.line, request),
    lacked: lackedBy(replay),
  };
}

/** Formats a comparison for a terminal. It is printed between the logged verdict and the explanation of the replay. */
export function comparisonLines({ logged, differences, lacked }: ReplayComparison): readonly string[] {
  if (differences.length === 0)
    return [`Judged now, with the same result${logged.phase === 'mutate' ? ' of the mutations' : ''}:`];

  const listed = (texts: readonly string[]): string[] => texts.map((text) => `  ${oneLine(text)}`);
  return [
    'The replay differs from the log:',
    ...listed(differences),
    'It lacked:',
    ...listed(lacked),
    '',
    'Judged now:',
  ];
}

/** Whether the line is about a Pod, but the replay starts from the Pod's workload. */
function isOfWorkload({ line, subject }: Replay): boolean {
  return line.resource === 'pods' && stringAt(subject.object, 'kind') !== 'Pod';
}

function differencesOf(line: LoggedReview, request: ReplayedRequest | undefined): readonly string[] {
  if (!request) return ['the request was not made again: the object was skipped, or no policy matches it'];
  if (!request.admission) return line.result === 'unavailable' ? [] : ['it cannot be decided now'];

  // A line is about one phase, but the replay has run both. `mutated` is absent only if that phase was not run.
  const { mutated, outcome: last } = request.admission;
  const outcome = line.phase === 'mutate' ? (mutated ?? last) : last;
  const result = outcome.verdict.allowed ? 'allowed' : 'denied';

  return [
    ...(line.result === '' || line.result === result ? [] : [`it was ${line.result}, and is ${result} now`]),
    ...missingDecisions(line, outcome),
    ...(line.phase === 'mutate' ? patchDifferences(line, outcome) : []),
  ];
}

/**
 * Describes the logged decisions that the replay lacks. Messages are not compared: they can quote a generated name, and
 * the log cuts them.
 */
function missingDecisions(line: LoggedReview, { decisions }: Outcome): readonly string[] {
  const isRepeated = ({ policy, check, action }: LoggedReview['decisions'][number]): boolean =>
    decisions.some(
      (decision) =>
        decision.policy === policy && decision.action === action && (check === '' || decision.check === check),
    );

  const texts = line.decisions
    .filter((logged) => !isRepeated(logged))
    .map(
      ({ policy, check, action }) => `${policy}${check && ` [${check}]`} had the action ${action}, and does not now`,
    );
  return [...new Set(texts)];
}

function patchDifferences({ isPatched, patchedBy }: LoggedReview, outcome: Outcome): readonly string[] {
  const now = policyPatches(outcome).map(({ policy }) => policy);
  // A line need not name the policies.
  if (isPatched && patchedBy.length === 0) return now.length === 0 ? ['it was patched, and is not now'] : [];

  return [
    ...patchedBy.filter((policy) => !now.includes(policy)).map((policy) => `${policy} changed it, and does not now`),
    ...now
      .filter((policy) => !patchedBy.includes(policy))
      .map((policy) => `${policy} changes it now, and did not in this call`),
  ];
}

/** Lists what the function had for the real request and the replay did not, with the flag that supplies it, if any. */
function lackedBy(replay: Replay): readonly string[] {
  const { line, subject, has } = replay;
  const isUpdate = line.operation === 'UPDATE';

  return [
    lackedObjectText(replay),
    isUpdate && !subject.oldObject && 'the object before the update: give a manifest with --context, or with --old',
    !has.user && 'the user: give --as and --as-group',
    has.facts
      ? 'the namespaces, params and rights of that time: these are the present ones'
      : "the cluster's namespaces, params and rights: give --context",
    !has.cluster && "the cluster's own bindings and exceptions: give --cluster",
    !has.bundle && 'the revision that decided: these policies can be others',
    line.result === 'allowed' && 'the lines of other webhooks: one request can have several, each for some policies',
    line.result === 'unavailable' && 'the failure that kept the function from deciding',
  ].filter((text) => text !== false);
}

/** Says what the replay has judged in place of the object that the function got. */
function lackedObjectText(replay: Replay): string {
  const isFromFile = replay.subject.place !== undefined;
  const source = isFromFile ? 'your manifest' : "the cluster's object as it is now";
  if (isOfWorkload(replay))
    return `the Pod that was sent: this one is made from ${source}, without the changes of other webhooks`;

  const caveat = isFromFile ? '' : ', which a denied change never reached. Give the manifest too';
  return `the object that was sent: this is ${source}${caveat}`;
}

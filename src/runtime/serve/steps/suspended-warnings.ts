/**
 * The last step of a review. A suspended policy is one that the cluster's document switches off until a given time.
 *
 * The verdict is decided without these policies. They then run here, with their own limits of time and work, and what
 * they would deny becomes a warning. So no error, missing fact or slow registry of theirs can block a request.
 */
import { type Decision, notedExceptions, warningText } from '#engine/policy';
import { quietWarnings } from '#runtime/admission';
import type { PolicySuspension } from '#runtime/bundle';
import { isHttpError, type ReviewAnswer, rejectionIn } from '../decider/answer.ts';
import type { ReviewTask } from '../decider/decider.ts';
import type { Instance } from '../instance.ts';
import { stackOf } from '../telemetry/log.ts';
import { addWarnings } from './add-warnings.ts';

/** The response waits at most this long for the warnings, and at most half of the time that it has left. */
const LONGEST_WAIT_MS = 2_000;

/**
 * Runs the suspended policies, and adds their warnings to `answer`, which is that of the enforced policies. Only
 * validating calls get any. `deadline` is in milliseconds since the epoch. Never rejects.
 *
 * Pass the `task` that gave `answer`, so that these policies see the same snapshot. They never wait for a newer one.
 */
export async function withSuspendedWarnings(
  { decider, log, now }: Instance,
  task: ReviewTask,
  answer: ReviewAnswer,
  deadline: number,
): Promise<ReviewAnswer> {
  const { phase, probe } = task;
  const { findings, subject, matched } = answer;
  const budgetMs = Math.min(LONGEST_WAIT_MS, (deadline - now()) / 2);
  if (phase !== 'validate' || probe || isHttpError(answer) || !findings || budgetMs <= 0) return answer;

  const results = await decideInTurn({ decider, now }, task, budgetMs).catch((error: unknown) => {
    log({ event: 'error', message: stackOf(error) });
    return [];
  });

  // Add the warnings to the response, and the decisions to what the log and the records get.
  const decisions = results.flatMap((result) => result.decisions);
  const warnings = decisionWarnings(decisions);
  const [workload] = results.flatMap((result) => result.subject?.workload ?? []);
  return {
    ...answer,
    body: addWarnings(answer.body, warnings),
    ...(matched && { matched: [...matched, ...results.flatMap((result) => result.matched ?? [])] }),
    ...(subject && {
      subject: {
        ...subject,
        ...(workload !== undefined && { workload }),
        ...(warnings.length > 0 && { warnings: (subject.warnings ?? 0) + warnings.length }),
        ...(decisions.length > 0 && { decisions: [...(subject.decisions ?? []), ...decisions] }),
      },
    }),
  };
}

type SuspendedAnswer = ReviewAnswer & { readonly decisions: readonly Decision[] };

/**
 * Runs each suspended policy alone, with an equal share of the time that is left. They run one after the other, because
 * each run decodes the review again, and its memory was reserved only once.
 */
async function decideInTurn(
  { decider, now }: Pick<Instance, 'decider' | 'now'>,
  task: ReviewTask,
  totalMs: number,
): Promise<readonly SuspendedAnswer[]> {
  const { suspensions = [] } = task;
  const end = now() + totalMs;

  const answers: SuspendedAnswer[] = [];
  for (const suspension of suspensions) {
    const budgetMs = (end - now()) / (suspensions.length - answers.length);
    if (budgetMs <= 0) break;

    const answer = await decider.decide({ ...task, onlyPolicy: suspension.policy, budgetMs });
    answers.push({ ...answer, decisions: softenedDecisions(answer, suspension) });
  }
  return answers;
}

/**
 * Turns a suspended policy's denials and errors into warnings. The note "(suspended until …)" comes first in each
 * message, because the API server cuts the end of a long warning.
 */
function softenedDecisions(answer: ReviewAnswer, { policy, until }: PolicySuspension): readonly Decision[] {
  // Without findings the review was not read, as in an overload, so the policy may not even match it.
  if (!answer.findings) return [];

  const { decisions } = answer.findings;
  const undecided = answer.kind === 'partial' ? answer.undecided : rejectionIn(answer)?.message;
  const failures: readonly Decision[] =
    undecided === undefined ? [] : [{ policy, action: 'Error', message: undecided }];

  return [...decisions, ...failures].map((decision) => {
    if (decision.ignored) return decision;
    const action = decision.action === 'Audit' ? 'Audit' : 'Warn';
    return { ...decision, action, message: `(suspended until ${until}) ${decision.message}` };
  });
}

/** Words the `Warn` decisions as warnings. Those that name an exception go to `quietWarnings` apart from the others. */
function decisionWarnings(decisions: readonly Decision[]): readonly string[] {
  const texts = decisions
    .filter(({ action }) => action === 'Warn')
    .map(({ policy, binding, message }) =>
      binding === undefined
        ? `ValidatingAdmissionPolicy '${policy}': ${message}`
        : warningText(policy, binding, message),
    )
    // k8s: the API server drops a warning with a control character, such as an expression of several lines.
    .map((text) => text.replace(/\p{Cc}+/gu, ' '));

  const excepted = texts.filter((text) => notedExceptions(text).length > 0);
  return quietWarnings({ real: texts.filter((text) => !excepted.includes(text)), excepted });
}

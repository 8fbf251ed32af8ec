/** Answers a review of which a step has thrown. */
import { type Rejection, reject } from '#runtime/admission';
import { TooManyUnknownNames } from '../clusters/unknown-names.ts';
import { errorAnswer, type HttpError } from '../decider/answer.ts';
import { isUsedBodyError, USED_BODY } from '../http/body.ts';
import type { Instance } from '../instance.ts';
import { stackOf } from '../telemetry/log.ts';

/** Turns an error into an answer: 429 for too many unknown clusters, 504 for a timeout, or else a logged 500. */
export function answerForError(instance: Instance, error: unknown): HttpError {
  return errorAnswer(rejectionOf(instance, error));
}

function rejectionOf({ log }: Instance, error: unknown): Rejection {
  if (error instanceof TooManyUnknownNames) return reject(429, error.message, 1);

  const name = error instanceof Error ? error.name : '';
  if (name === 'DeadlineError' || name === 'TimeoutError') return reject(504, 'the deadline of the request has passed');

  log({ event: 'error', message: stackOf(error) });
  return isUsedBodyError(error) ? USED_BODY : reject(500, 'internal error');
}

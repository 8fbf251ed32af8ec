/**
 * Finds when a request reached AWS, so that a review's deadline counts from then. The API server's timeout also runs
 * while Lambda starts an instance. `functions/lambda.ts` uses this before it hands the event to the app.
 */
import type { LambdaEvent } from 'hono/aws-lambda';
import { deadlineOf, isPlausibleArrival } from '../deadline.ts';

/** When the process began, and when it was ready for events, in milliseconds since the epoch. */
export interface Start {
  readonly beganAt: number;
  readonly endedAt: number;
}

/**
 * An event that comes within this time after the start is taken to have waited for it. For a later one, Lambda has
 * started the instance in advance.
 */
const HANDOVER_MS = 500;

/**
 * Returns when an event reached AWS, in milliseconds since the epoch: the time that it states, if that is plausible.
 * Otherwise it is the start of the process if the event has waited for that, or else `now`. Pass `start` only for the
 * first event of an instance.
 */
export function arrivalOf({ requestContext }: LambdaEvent, now: number, start?: Start): number {
  // Payload formats 2.0 and 1.0. The event of a load balancer has no time.
  const { timeEpoch, requestTimeEpoch } = requestContext as { timeEpoch?: unknown; requestTimeEpoch?: unknown };
  const stated = timeEpoch ?? requestTimeEpoch;
  if (typeof stated === 'number' && isPlausibleArrival(stated, now)) return stated;

  return start && now - start.endedAt <= HANDOVER_MS ? start.beganAt : now;
}

/** Milliseconds until the deadline of an event. */
export function timeLeftMs(event: LambdaEvent, arrivedAt: number, now: number): number {
  const query = 'queryStringParameters' in event ? event.queryStringParameters : undefined;
  return deadlineOf(query?.['timeout']?.toString(), arrivedAt, now) - now;
}

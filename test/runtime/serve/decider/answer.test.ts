import { expect, it } from 'vitest';
import { deniesRequest, isHttpError, rejectionIn } from '#runtime/serve/decider/answer.ts';

it.each([
  { kind: 'allowed', isError: false, denies: false, hasReason: false },
  { kind: 'partial', isError: false, denies: false, hasReason: false },
  { kind: 'denied', isError: false, denies: true, hasReason: false },
  { kind: 'refused', isError: false, denies: true, hasReason: true },
  { kind: 'undecided', isError: true, denies: false, hasReason: true },
  { kind: 'error', isError: true, denies: false, hasReason: true },
  { kind: 'postponed', isError: true, denies: false, hasReason: true },
])('an answer that is $kind denies under any fail mode: $denies', ({ kind, ...expected }) => {
  const answer = { kind, rejection: 'why' };
  const hasReason = rejectionIn(answer) === 'why';
  expect({ isError: isHttpError(answer), denies: deniesRequest(answer), hasReason }).toEqual(expected);
});

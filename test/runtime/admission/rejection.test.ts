import { expect, it } from 'vitest';
import { reject, rejectionResponse } from '#runtime/admission/rejection.ts';

it.each([
  { code: 429, seconds: 2, reason: 'TooManyRequests', retryAfter: '2' },
  { code: 500, seconds: undefined, reason: 'InternalError', retryAfter: null },
])('the API server gets $reason as a Status, and repeats the call after: $retryAfter', async (row) => {
  const { code, seconds, reason, retryAfter } = row;
  const response = rejectionResponse(reject(code, 'why', seconds));

  expect(response.status).toBe(code);
  expect(response.headers.get('retry-after')).toBe(retryAfter);
  expect(await response.json()).toMatchObject({ kind: 'Status', code, reason, message: 'postern: why' });
});

import { expect, it } from 'vitest';
import { reject, rejectionResponse } from '#runtime/review/rejection.ts';

it.each([
  { rejection: reject(429, 'busy', 2), reason: 'TooManyRequests', retryAfter: '2' },
  { rejection: reject(500, 'broken'), reason: 'InternalError', retryAfter: null },
])('the API server gets $reason as a Status, and repeats the call after: $retryAfter', async (row) => {
  const { code, message } = row.rejection;
  const response = rejectionResponse(row.rejection);

  expect(response.status).toBe(code);
  expect(response.headers.get('retry-after')).toBe(row.retryAfter);
  expect(await response.json()).toMatchObject({
    kind: 'Status',
    code,
    reason: row.reason,
    message: `postern: ${message}`,
  });
});

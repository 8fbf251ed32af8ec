import { expect, it } from 'vitest';
import { arrivalOf, timeLeftMs } from '#runtime/serve/lambda/arrival.ts';

const NOW = Date.parse('2027-01-01T00:00:00Z');
const startEndedAgo = (ms) => ({ beganAt: NOW - ms - 800, endedAt: NOW - ms });

it.each([
  ['a function URL says when it came', { timeEpoch: NOW - 1200 }, startEndedAgo(0), 3300],
  ['a REST API says when it came', { requestTimeEpoch: NOW - 1200 }, undefined, 3300],
  ['it has no time, and follows the start at once', { elb: {} }, startEndedAgo(10), 3690],
  ['it has no time, and the instance was started in advance', { elb: {} }, startEndedAgo(60_000), 4500],
  ['its time is in the future', { timeEpoch: NOW + 2000 }, undefined, 4500],
  ['it is replayed a day later', { timeEpoch: NOW - 86_400_000 }, undefined, 4500],
  ['the start has taken all but the margin', { timeEpoch: NOW - 4500 }, undefined, 250],
])('what an event has left of five seconds if %s', (_, requestContext, start, leftMs) => {
  const event = { requestContext, queryStringParameters: { timeout: '5s' } };
  expect(timeLeftMs(event, arrivalOf(event, NOW, start), NOW)).toBe(leftMs);
});

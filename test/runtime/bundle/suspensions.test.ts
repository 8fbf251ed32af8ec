import { expect, it } from 'vitest';
import { isInEffect } from '#runtime/bundle/suspensions.ts';

const suspension = { policy: 'p', since: '2027-01-01T10:00:00Z', until: '2027-01-01T12:00:00Z' };

it.each([
  { name: 'by a clock that is behind', now: '2027-01-01T09:00:00Z', holds: true },
  { name: 'just before its end', now: '2027-01-01T11:59:59.999Z', holds: true },
  { name: 'at its end', now: '2027-01-01T12:00:00Z', holds: false },
  { name: 'once it was ended', now: '2027-01-01T10:30:00Z', endedAt: '2027-01-01T11:00:00Z', holds: false },
])('a suspension holds $name: $holds', ({ now, endedAt, holds }) => {
  expect(isInEffect({ ...suspension, endedAt }, Date.parse(now))).toBe(holds);
});

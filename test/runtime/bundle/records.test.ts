import { expect, it } from 'vitest';
import { patchIdentity, readPatch, readViolation, violationIdentity } from '#runtime/bundle/records.ts';

const TIME = '2027-01-01T10:00:00.000Z';
const LATER = '2027-01-01T11:00:00.000Z';
const REQUEST = { time: TIME, policy: 'p', operation: 'CREATE', resource: 'pods', count: 1 };
const VIOLATION = { ...REQUEST, action: 'Deny', message: 'no' };
const PATCH = { ...REQUEST, paths: ['/a'] };

it.each([
  { name: 'only what is required', line: {}, read: {} },
  { name: 'a later last time', line: { last: LATER }, read: { last: LATER } },
  { name: 'a last time that is not later', line: { last: TIME }, read: {} },
  { name: 'a flag', line: { deniedByError: true }, read: { deniedByError: true } },
  { name: 'a flag that is not true', line: { deniedByError: 'yes', byWorkload: false }, read: {} },
  { name: 'a revision and a name', line: { revision: 3, name: 'a' }, read: { revision: 3, name: 'a' } },
  { name: 'an empty name and revision', line: { revision: 0, name: '' }, read: {} },
  { name: 'control characters', line: { message: 'a\u001b\u202eb' }, read: { message: 'a b' } },
  { name: 'a negative count', line: { count: -1 }, read: { count: 0 } },
  { name: 'a fraction as count', line: { count: 1.5 }, read: { count: 0 } },
  { name: 'a string as count', line: { count: '2' }, read: { count: 0 } },
  { name: 'a huge count', line: { count: 1e12 }, read: { count: 1e9 } },
  { name: 'another action', line: { action: 'Audit' }, read: { action: 'Audit' } },
])('a violation with $name is safe to add up and print', ({ line, read }) => {
  expect(readViolation({ ...VIOLATION, ...line })).toStrictEqual({ ...VIOLATION, ...read });
});

it.each([
  { line: { time: 'soon' }, error: 'a record has no valid time' },
  { line: { action: 'Allow' }, error: 'a violation has no valid action' },
])('a violation with $line is refused', ({ line, error }) => {
  expect(() => readViolation({ ...VIOLATION, ...line })).toThrow(error);
});

it.each([
  { paths: ['/a\n', 7, '/b'], read: ['/a ', '/b'] },
  { paths: '/a', read: [] },
])('of the paths $paths, a patch keeps $read', ({ paths, read }) => {
  expect(readPatch({ ...PATCH, paths }).paths).toEqual(read);
});

it.each([
  { change: { time: LATER, last: LATER, count: 9 }, isSame: true },
  { change: { time: '2027-01-02T10:00:00.000Z' }, isSame: false },
  { change: { policy: 'q' }, isSame: false },
  { change: { revision: 2 }, isSame: false },
  { change: { name: 'other' }, isSame: false },
])('records that differ in $change are added up: $isSame', ({ change, isSame }) => {
  expect(violationIdentity({ ...VIOLATION, ...change }) === violationIdentity(VIOLATION)).toBe(isSame);
  expect(patchIdentity({ ...PATCH, ...change }) === patchIdentity(PATCH)).toBe(isSame);
});

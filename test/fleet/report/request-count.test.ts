/** A request counts once, however many checks it fails, or else the figure is called violations. */
import { expect, it } from 'vitest';
import { countRequests } from '#fleet/report/request-count.ts';
import { requestText, violationRows } from '#fleet/report/summary.ts';

const at = (minute) => `2027-01-01T00:0${minute}:00Z`;
const REQUEST = { cluster: 'prod', policy: 'p', action: 'Deny', operation: 'CREATE', resource: 'pods', name: 'web' };
const failing = (check, count, first, last = undefined, more = {}) => ({
  ...REQUEST,
  check,
  count,
  time: at(first),
  ...(last && { last: at(last) }),
  ...more,
});

it.each([
  ['two checks, once', [failing('a', 1, 1), failing('b', 1, 1)], { count: 1 }],
  ['two checks, three times', [failing('a', 3, 1, 5), failing('b', 3, 1, 5)], { count: 3 }],
  [
    'two webhooks',
    [failing('a', 1, 1), failing('b', 1, 1, undefined, { action: 'Warn', time: '2027-01-01T00:01:00.200Z' })],
    { count: 1 },
  ],
  [
    'two denials in quick succession',
    [failing('a', 1, 1), failing('b', 1, 1, undefined, { time: '2027-01-01T00:01:00.069Z' })],
    { count: 2, countsViolations: true },
  ],
  [
    'two webhooks, and then another request',
    [
      failing('a', 1, 1),
      ...[60, 120].map((ms) =>
        failing('b', 1, 1, undefined, { action: 'Warn', time: new Date(Date.parse(at(1)) + ms).toISOString() }),
      ),
    ],
    { count: 2 },
  ],
  [
    'two series that only begin together',
    [failing('a', 2, 1, 5), failing('b', 2, 1, 3)],
    { count: 4, countsViolations: true },
  ],
  ['two series of other lengths', [failing('a', 2, 1, 5), failing('b', 3, 1, 5)], { count: 5, countsViolations: true }],
  ['one check after the other', [failing('a', 2, 1, 2), failing('b', 1, 3)], { count: 3 }],
  ['one check with two messages', [failing('a', 2, 1, 5), failing('a', 1, 3)], { count: 3 }],
  ['two objects at one time', [failing('a', 1, 1), failing('b', 1, 1, undefined, { name: 'api' })], { count: 2 }],
  [
    'a check that fails only at times',
    [failing('a', 3, 1, 5), failing('b', 1, 3)],
    { count: 4, countsViolations: true },
  ],
])('%s', (_, records, expected) => {
  expect(countRequests(records)).toEqual(expected);
});

it('rows differ in what they show', () => {
  const records = [{ revision: 1 }, { revision: 2, binding: 'b' }, { operation: 'UPDATE' }].map((more, minute) =>
    failing('a', 1, minute, undefined, more),
  );

  expect(violationRows(records).map(({ records: [first], count }) => [requestText(first), count])).toEqual([
    ['prod: pods web', 2],
    ['prod: pods web (update)', 1],
  ]);
});

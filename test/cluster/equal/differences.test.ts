/** Faults of a sender that the judge must not excuse. They cannot be planted in a result alone, so the evidence is made up too. */
import { expect, it } from 'vitest';
import { differenceOf } from './differences.ts';
import { FACTS } from './story.ts';

const NOW = 10_000_000;
const FIRST = FACTS.map((change) => ({ change, value: '3', at: 0 }));
const REQUEST = { request: {}, sentAt: NOW, tookMs: 20, warnings: [], audited: [], changes: FIRST };
const ADMITTED = { ...REQUEST, stored: {} };
const DENIED = { ...REQUEST, denial: "ValidatingAdmissionPolicy 'validate-label' denied request: above the limit" };

/** The row of the difference; `none` for one without a row. */
async function rowOf(native, joined, snapshot, fault) {
  const facts = Object.fromEntries(FACTS.map((fact) => [fact, '3']));
  const difference = await differenceOf(native, joined, fault, {
    wasThrottled: () => false,
    readsFact: () => true,
    mayBeSkipped: () => false,
    snapshotsOf: async () => [{ facts, time: NOW, failing: [], replacedAt: Number.POSITIVE_INFINITY, ...snapshot }],
    nativeUnder: async ({ label }) => (label === '3' ? ADMITTED : DENIED),
  });
  return difference && (difference.row ?? 'none');
}

it('a change that a later snapshot lacks is lost, and not late', async () => {
  const after = (agoMs) => ({ ...ADMITTED, changes: [...FIRST, { change: 'label', value: '1', at: NOW - agoMs }] });

  expect(await rowOf(DENIED, after(4_000), { time: NOW - 5_000 })).toBe('slow sender');
  expect(await rowOf(DENIED, after(300_000), { time: NOW - 5_000 })).toBe('none');
});

it.each([
  ['the sender is away for an hour', { time: NOW - 3_600_000 }],
  ['a conversion fails', { failing: ['Limit params'] }],
])('while %s, an admission needs its warning', async (fault, snapshot) => {
  const warned = { ...ADMITTED, warnings: ['postern: decided by the last state of the source "Limit params"'] };

  expect(await rowOf(ADMITTED, warned, snapshot, fault)).toBe('old source');
  expect(await rowOf(ADMITTED, ADMITTED, snapshot, fault)).toBe('none');
  expect(await rowOf(ADMITTED, ADMITTED, {}, fault)).toBeUndefined();
});

it('an expired snapshot excuses a request only if the store had a newer one, and the instance has waited for that', async () => {
  const warning =
    "postern: policy 'validate-label' was not decided: the cluster's facts are older than the 300 seconds allowed";
  const undecided = { ...ADMITTED, tookMs: 3_500, warnings: [warning] };
  const expired = { facts: undefined, time: NOW - 3_600_000, replacedAt: NOW - 60_000 };

  expect(await rowOf(ADMITTED, undecided, expired)).toBe('unconfirmed');
  expect(await rowOf(ADMITTED, { ...undecided, tookMs: 20 }, expired)).toBe('none');
  expect(await rowOf(ADMITTED, undecided, { ...expired, time: NOW - 70_000 })).toBe('none');
  expect(await rowOf(ADMITTED, undecided, { ...expired, replacedAt: Number.POSITIVE_INFINITY })).toBe('none');
});

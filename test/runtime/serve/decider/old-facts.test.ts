import { expect, it } from 'vitest';
import {
  ageText,
  lagText,
  OldSourceError,
  oldSource,
  oldSourceError,
  oldSourceText,
  withOldAbsences,
} from '#runtime/serve/decider/old-facts.ts';

const NOW = Date.parse('2027-01-01T12:00:00Z');
const ago = (seconds) => NOW - seconds * 1000;
const noteOf = (state) => ({ sources: [{ name: 'namespaces', ...state }] });
const confirmed = (seconds, more) => noteOf({ confirmedAt: new Date(ago(seconds)).toISOString(), ...more });

it.each([
  { name: 'is as old as the limit', age: 60 },
  { name: 'is older', age: 61, old: { ageMs: 61_000 } },
  { name: 'has no limit', age: 9_000, reference: { maxAgeSeconds: undefined } },
  { name: 'is dated ahead, but was read long ago', age: -500, reference: { readAt: ago(61) }, old: { ageMs: 61_000 } },
  { name: 'is old, but was just read', age: 61, reference: { readAt: NOW }, old: { ageMs: 61_000 } },
  { name: 'lags within the limit', age: 0, sender: confirmed(60) },
  { name: 'lags beyond the limit', age: 0, sender: confirmed(61), old: { ageMs: 61_000 } },
  {
    name: 'cannot be listed',
    age: 0,
    sender: confirmed(5, { failure: 'why' }),
    old: { ageMs: 5_000, failure: 'why', failsAlone: true },
  },
  { name: 'lacks one of its lists', age: 0, sender: noteOf({ failure: 'why' }) },
  { name: 'fails with all others', age: 5, sender: { failure: 'why' }, old: { ageMs: 5_000, failure: 'why' } },
  { name: 'failed in a snapshot that is too old', age: 61, sender: { failure: 'why' }, old: { ageMs: 61_000 } },
])('a source that $name is old: $old', ({ age, sender, reference, old }) => {
  const found = oldSource({ time: ago(age), sender }, 'namespaces', { maxAgeSeconds: 60, ...reference }, NOW);
  expect(found).toEqual(old && { name: 'namespaces', failsAlone: false, ...old });
});

it.each([
  { name: 'a failed list', failure: 'why', reference: {}, cause: ', because it cannot be listed: why' },
  {
    name: 'a recent read',
    reference: { seenInStoreAt: ago(30) },
    cause: ", because the cluster's sender has not renewed it",
  },
  { name: 'no recent read', reference: { seenInStoreAt: ago(31) }, cause: '' },
  { name: 'a refused snapshot', reference: { refused: {} }, cause: '' },
])('the sender is blamed only if the store has nothing newer: $name', ({ failure, reference, cause }) => {
  expect(oldSourceText({ name: 'RBAC', ageMs: 90_000, failure }, reference, NOW)).toBe(
    `decided by the last state of the source "RBAC", which is 90 seconds old${cause}`,
  );
});

it('only a source that is behind the others is said to lag', () => {
  expect(lagText({ sender: confirmed(20) }, 'namespaces', NOW)).toContain('out of date by up to 20 seconds');
  expect(lagText({ sender: confirmed(20) }, 'RBAC', NOW)).toBeUndefined();
});

it.each([
  { failure: undefined, failsAlone: false, cause: "the cluster's facts are older than the 60 seconds allowed" },
  { failure: 'why', failsAlone: true, cause: "the cluster's sender cannot renew its facts: why" },
])('a request that an old source must not decide hears that $cause', ({ failure, failsAlone, cause }) => {
  const error = oldSourceError({ name: 'RBAC', failure, failsAlone }, 60);
  expect(error).toMatchObject({ code: 'stale', message: `${cause} (source "RBAC")` });
  expect(error instanceof OldSourceError).toBe(failsAlone);
});

it.each([
  { kind: 'absent', isOld: true, isDoubted: true },
  { kind: 'error', isOld: true, isDoubted: true },
  { kind: 'found', isOld: true, isDoubted: false },
  { kind: 'absent', isOld: false, isDoubted: false },
])('a param that is $kind, in a source that is old ($isOld), may exist by now: $isDoubted', (row) => {
  const facts = { params: new Map([['limits', { kind: row.kind }]]) };
  const oldOf = (name) => (row.isOld ? { name, ageMs: 0 } : undefined);
  const { params } = withOldAbsences(
    facts,
    { params: [{ key: 'limits', apiVersion: 'v1', kind: 'ConfigMap' }] },
    oldOf,
  );

  const doubt = row.isDoubted ? expect.stringContaining('"ConfigMap params (v1)"') : undefined;
  expect(params.get('limits')).toEqual({ kind: row.kind, doubt });
});

it.each([
  { ms: -5_000, text: '0 seconds' },
  { ms: 119_000, text: '119 seconds' },
  { ms: 120_000, text: '2 minutes' },
  { ms: 7_199_000, text: '120 minutes' },
  { ms: 7_200_000, text: '2 hours' },
])('an age of $ms ms reads "$text"', ({ ms, text }) => {
  expect(ageText(ms)).toBe(text);
});

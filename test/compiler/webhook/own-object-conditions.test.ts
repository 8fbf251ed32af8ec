import { expect, it } from 'vitest';
import { addOwnObjectConditions, warnOfUnsparedObjects } from '#compiler/webhook/own-object-conditions.ts';
import { countConditionBytes, countSpareBytes } from '#compiler/webhook/room.ts';
import { webhooksOf } from '#compiler/webhook/routing-entry.ts';
import { entry, rule, times } from './fixtures.ts';

const OWN = [{ apiGroups: [''], resources: ['secrets'], names: ['postern'] }];
const LIMITS = { caBundleLength: 0, callsService: false };
const SKIP = 'postern/not-its-own-object';
const UPDATES = [rule('secrets', { operations: ['UPDATE'] })];

const filler = (count, expression = 'true') => times(count, (index) => ({ name: `c${index}`, expression }));
const updating = ({ matchConditions, ...more } = {}) =>
  entry({ webhook: { rules: UPDATES, matchConditions }, ...more });
const skipping = (entries) =>
  addOwnObjectConditions(entries, OWN, LIMITS)
    .flatMap(webhooksOf)
    .map(({ matchConditions }) => matchConditions?.[0]?.name === SKIP);

it.each([
  ['only those that can match the objects', [entry(), updating()], [false, true]],
  ['each part by its own rules', [updating({ parts: [{}, { rules: [rule('pods')] }] })], [true, false]],
  ['one with three access checks', [updating({ checks: { access: ['a', 'b'] }, carried: ['c'] })], [true]],
  ['none with four', [updating({ checks: { access: ['a', 'b'] }, carried: ['c', 'd'] })], [false]],
  ['one with 63 conditions', [updating({ matchConditions: filler(62), carried: ['a'] })], [true]],
  ['none with 64', [updating({ matchConditions: filler(63), carried: ['a'] })], [false]],
])('of the webhooks, %s skip own objects', (_, entries, expected) => {
  expect(skipping(entries)).toEqual(expected);
});

it('the other conditions stay', () => {
  const [{ webhook }] = addOwnObjectConditions([updating({ matchConditions: filler(1) })], OWN, LIMITS);

  expect(webhook.matchConditions.map(({ name }) => name)).toEqual([SKIP, 'c0']);
});

/** Adds an entry so large that there is room for `count` conditions, less `missing` bytes. */
function withRoomFor(entries, count, missing) {
  const [condition] = addOwnObjectConditions([updating()], OWN, LIMITS)[0].webhook.matchConditions;
  const padded = (length) => [...entries, entry({ webhook: { matchConditions: filler(1, 'x'.repeat(length)) } })];
  return padded(countSpareBytes(padded(0), false, LIMITS) - count * countConditionBytes(condition) + missing);
}

it.each([
  ['two conditions', [updating(), updating()], 2, 0, [true, true]],
  ['a byte less', [updating(), updating()], 2, 1, [true, false]],
  ['a byte less than both copies of a webhook need', [updating({ carried: ['a'] })], 2, 1, [false]],
  [
    'none, though the late configuration has its own',
    [updating({ parts: [{}, { isLate: true }] })],
    0,
    0,
    [false, true],
  ],
])('with room for %s', (_, entries, count, missing, expected) => {
  expect(skipping(withRoomFor(entries, count, missing)).slice(0, -1)).toEqual(expected);
});

it.each([
  ['lacks the condition', [entry(), updating({ matchConditions: filler(1) })], 1],
  ['has it', addOwnObjectConditions([updating({ matchConditions: filler(1) })], OWN, LIMITS), 0],
  ['does not need it', [entry()], 0],
])('the warnings for a webhook that %s', (_, entries, count) => {
  expect(warnOfUnsparedObjects(entries, OWN)).toHaveLength(count);
});

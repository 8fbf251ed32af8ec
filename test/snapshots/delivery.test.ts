/** When a watch counts as having delivered all changes. */
import { expect, it } from 'vitest';
import { createDeliveryCheck } from '#snapshots/delivery.ts';

it.each([
  ['9', '10', false],
  ['10', '9', true],
  ['10', '10', true],
  ['9007199254740992', '9007199254740993', false],
  ['b', 'a', false],
  ['a', 'a', true],
  ['', '', false],
])('a watch at the resource version "%s" has reached "%s": %s', async (listedVersion, present, hasReached) => {
  const confirmed = [];
  const check = createDeliveryCheck({
    listedVersion,
    askVersion: async () => present,
    now: () => 1_000,
    onConfirmed: (time) => confirmed.push(time),
  });

  expect(await check.ask('stored')).toBe(hasReached);
  expect(confirmed).toEqual(hasReached ? [1_000] : []);
});

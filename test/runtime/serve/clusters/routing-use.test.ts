import { expect, it } from 'vitest';
import { createRoutingUse } from '#runtime/serve/clusters/routing-use.ts';

it("lists a cluster's routings with the last caller first, and tells a first call", () => {
  const { add, recent } = createRoutingUse(() => 0);

  expect(['a', undefined, 'a'].map((routing) => add('prod', routing))).toEqual([true, true, false]);
  expect([recent('prod'), recent('dev')]).toEqual([['a', undefined], []]);
});

it.each([
  { laterMs: 600_000, routings: ['new', 'old'] },
  { laterMs: 600_001, routings: ['new'] },
])('$routings stay in use if another routing calls $laterMs ms later', ({ laterMs, routings }) => {
  let time = 5_000;
  const { add, recent } = createRoutingUse(() => time);
  add('prod', 'old');
  time += laterMs;
  add('prod', 'new');

  expect(recent('prod')).toEqual(routings);
});

it('keeps only the last 16, because a caller can make them up', () => {
  const { add, recent } = createRoutingUse(() => 0);
  for (let count = 1; count <= 20; count++) add('prod', `${count}`);

  expect([recent('prod').length, recent('prod').at(-1)]).toEqual([16, '5']);
});

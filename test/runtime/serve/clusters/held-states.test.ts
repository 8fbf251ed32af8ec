import { expect, it } from 'vitest';
import { createHeldStates } from '#runtime/serve/clusters/held-states.ts';

function startStates() {
  const world = { refusals: [], released: [], inUse: () => [] };
  const cache = { touch: (id) => world.released.push(id), evict: (inUse) => (world.inUse = inUse) };
  const onRefusal = (cluster) => world.refusals.push(cluster);

  // A real clock can advance between any two readings.
  let time = 100;
  return Object.assign(world, createHeldStates(cache, { now: () => time++, onRefusal }));
}

/** The result of a check that began at `time`, and has read the document with this etag. */
const checked = (time, etag = 'a', more = {}) => ({
  document: { etag },
  documentReadAt: time,
  checkedAt: time,
  ...more,
});
const failed = (time, etag) => ({ ...checked(1, etag), documentReadAt: time, failure: { at: 99 } });
const snapshot = (id, time, more = {}) => ({ id, etag: id, time, seenInStoreAt: 50, ...more });

it.each([
  { read: 'a later check', states: [checked(10), checked(20)], wins: true },
  { read: 'a check of the same moment', states: [checked(10), checked(10, 'b')], wins: true },
  { read: 'a refresh of the same check', states: [checked(10), checked(10, 'a', { factsReadAt: 20 })], wins: true },
  { read: 'an earlier check', states: [checked(20), checked(10)], wins: false },
  {
    read: 'an earlier check with a document that a failed one has outdated',
    states: [failed(20, 'b'), checked(10)],
    wins: false,
  },
  { read: 'an earlier check with the document of a failed one', states: [failed(20, 'a'), checked(10)], wins: true },
  { read: 'a check after the clock was set back', states: [checked(900), checked(10, 'b')], wins: true },
])('$read replaces the held state: $wins', ({ states: [held, read], wins }) => {
  const { keep, peek } = startStates();
  keep('prod', held);

  expect(keep('prod', read)).toBe(wins ? read : held);
  expect(peek('prod')).toBe(wins ? read : held);
});

it.each([
  { later: 'has failed to read one', facts: { failedAt: 30 }, id: 'early' },
  {
    later: 'has failed, and holds an older one',
    facts: snapshot('own', 1, { seenInStoreAt: 9, failedAt: 30 }),
    id: 'early',
  },
  { later: 'has failed, and holds one as new', facts: snapshot('own', 1, { failedAt: 30 }), id: 'own' },
  { later: 'has found one that is too large', facts: { isTooLarge: true }, id: undefined },
  { later: 'has another document, which can trust other keys', facts: { failedAt: 30 }, etag: 'b', id: undefined },
])("an earlier check's snapshot leaves $id in use if the later check $later", ({ facts, etag = 'a', id }) => {
  const { keep } = startStates();
  keep('prod', checked(20, etag, { facts }));

  const state = keep('prod', checked(10, 'a', { facts: snapshot('early', 5) }));
  expect([state.checkedAt, state.facts.id]).toEqual([20, id]);
});

it('each snapshot with an earlier date is refused and reported once, unless the held one was evicted', () => {
  const { keep, refusals } = startStates();
  const idAfter = (facts, isEvicted) => keep('prod', checked(10, 'a', { facts }), isEvicted).facts.id;
  idAfter(snapshot('new', 9));

  expect(['old', 'old', 'older'].map((id) => idAfter(snapshot(id, 1)))).toEqual(['new', 'new', 'new']);
  expect(refusals).toEqual(['prod', 'prod']);
  expect(idAfter(snapshot('old', 1), true)).toBe('old');
});

it('what a new state no longer names is released, and all else stays in use', () => {
  const states = startStates();
  const serving = new Map([['routing', { digest: 'bundle' }]]);
  states.keep('prod', checked(10, 'a', { serving, facts: snapshot('first', 1) }));
  states.keep('prod', checked(20, 'a', { serving, facts: snapshot('second', 2) }));

  expect([states.released, states.inUse()]).toEqual([['first'], ['bundle', 'second']]);
});

it('a name without a document is remembered, but is no cluster', () => {
  const { keep, known, isEmpty } = startStates();
  expect(isEmpty()).toBe(true);

  keep('nobody', { checkedAt: 1 });
  expect([isEmpty(), known.size]).toEqual([false, 0]);

  keep('prod', checked(1));
  expect([isEmpty(), [...known.keys()]]).toEqual([false, ['prod']]);
});

it('only the last 10,000 names without a document are remembered', () => {
  const { keep, peek } = startStates();
  for (let count = 0; count <= 10_000; count++) keep(`${count}`, {});

  expect([peek('0'), peek('1')]).toEqual([undefined, {}]);
});

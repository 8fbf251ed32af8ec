import { expect, it } from 'vitest';
import { taskOf } from '#runtime/serve/steps/review-task.ts';

const CALL = { cluster: 'prod', phase: 'validate', entry: 'fail', failsOpen: false };
const SERVED = { revision: 3, digest: 'd' };
const NOW = Date.parse('2027-01-02T00:00:00Z');
const stateOf = (document, more) => ({ document: { value: { channel: 'stable', ...document } }, ...more });

const ENDED = { policy: 'a', until: '2027-01-01T00:00:00Z' };
const ACTIVE = { policy: 'b', until: '2027-01-03T00:00:00Z' };
const routings = [
  { routing: 'old', facts: 'scope of old' },
  { routing: 'middle', facts: 'scope of middle' },
  { routing: 'new', facts: 'scope of new' },
];

it.each([
  { name: 'nothing special', has: {} },
  { name: 'a pair', call: { pair: { open: [] } }, has: { pair: { open: [] } } },
  {
    name: 'a version',
    document: { kubernetes: '1.36' },
    has: { version: expect.objectContaining({ kubernetes: '1.36' }) },
  },
  { name: 'labels', served: { labels: { env: 'prod' } }, has: { labels: { env: 'prod' } } },
  { name: 'facts', state: { facts: { id: 'a' } }, has: { facts: { id: 'a' } } },
  {
    name: 'facts and routings',
    document: { routings },
    state: { facts: { id: 'a' } },
    has: { facts: { id: 'a' }, routings },
  },
  { name: 'routings without facts', document: { routings }, has: {} },
  { name: 'a suspension that has ended', document: { suspensions: [ENDED] }, has: {} },
  { name: 'one that holds', document: { suspensions: [ENDED, ACTIVE] }, has: { suspensions: [ACTIVE] } },
])('the decider learns of $name', ({ call, document, state, served, has }) => {
  const task = taskOf({ ...CALL, ...call }, stateOf(document, state), { ...SERVED, ...served }, NOW);
  expect(task).toStrictEqual({ ...CALL, digest: 'd', ...has });
});

const probeOf = (routing, state) => taskOf({ ...CALL, entry: 'probe', routing }, state, SERVED, NOW).probe;

it.each([
  { routing: 'middle', document: { routings }, scope: 'scope of middle' },
  { routing: 'retired', document: { routings }, scope: 'scope of new' },
  { routing: 'unknown', document: {}, scope: undefined },
])('a probe of the routing $routing tries the $scope', ({ routing, document, scope }) => {
  expect(probeOf(routing, stateOf(document)).scope).toBe(scope);
});

const DAY = 24 * 3_600_000;
const failure = { at: 1_000, message: 'down' };

it.each([
  { name: 'a sound store', state: { checkedAt: 1 }, says: {} },
  { name: 'a failing store', state: { checkedAt: 1, failure }, says: { store: 'down' } },
  {
    name: 'a start from the reserve',
    state: { checkedAt: DAY + 999, failure, reserveRevision: 2 },
    says: { reserve: 2 },
  },
  { name: 'such a start a day ago', state: { checkedAt: DAY + 1_000, failure, reserveRevision: 2 }, says: {} },
  { name: 'a reserve that was only quicker', state: { checkedAt: 1, reserveRevision: 2 }, says: {} },
])('a probe after $name reports $says', ({ state, says }) => {
  expect(probeOf('r', stateOf({}, state)).report).toStrictEqual({ cluster: 'prod', routing: 'r', ...SERVED, ...says });
});

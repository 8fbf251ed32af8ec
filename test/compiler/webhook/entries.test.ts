import { expect, it } from 'vitest';
import { planEntries } from '#compiler/webhook/entries.ts';
import { digestOfChecks, entryName } from '#engine/webhook';
import { mutation, policy } from '../../support/fixtures/manifests.ts';
import { boundOf, is, namesIn, times, where } from './fixtures.ts';

const inTeam = (name, team) => policy(name, undefined, where({ namespaces: [is('team', team)] }));
const IGNORING = where({ failurePolicy: 'Ignore' });
const AGAIN = where({ reinvocationPolicy: 'IfNeeded' });

/** Like `only-x: a b`, with the team in place of the digest of its selector. */
function describePlans(bound, preferred) {
  const teams = new Map(bound.map(({ checks }) => [digestOfChecks(checks), checks.namespace[0]?.values[0]]));
  return planEntries(bound, preferred).map((plan) => {
    const name = entryName(plan.scope).replace(/(?<=-)\w+/g, (digest) => teams.get(digest));
    return `${name}: ${namesIn(plan)}`;
  });
}

it.each([
  ['alike bindings', [policy('a'), policy('b')], [': a b']],
  ['two failure policies', [policy('a', undefined, IGNORING), policy('b')], ['fail: b', 'ignore: a']],
  ['two reinvocation policies', [mutation('a', undefined, AGAIN), mutation('b')], ['never: b', 'ifneeded: a']],
  ['one selector', [inTeam('a', 'x'), inTeam('b', 'x')], ['checked-x: a b']],
  [
    'a selector with more bindings than have none',
    [inTeam('a', 'x'), inTeam('b', 'x'), policy('c')],
    ['not-x: c', 'only-x: a b'],
  ],
  [
    'a larger and a smaller group',
    [inTeam('a', 'x'), inTeam('b', 'y'), inTeam('c', 'y')],
    ['not-x.checked-y: b c', 'only-x: a'],
  ],
  [
    'the same the other way round',
    [inTeam('a', 'x'), inTeam('b', 'x'), inTeam('c', 'y')],
    ['not-y.checked-x: a b', 'only-y: c'],
  ],
])('the entries of %s', (_, manifests, plans) => {
  expect(describePlans(boundOf(manifests))).toEqual(plans);
});

it('without `failClosed`, all bindings share an entry that fails open', () => {
  const plans = planEntries(boundOf([policy('a', undefined, IGNORING), policy('b')], { failClosed: false }));

  expect(plans).toMatchObject([{ scope: {}, failurePolicy: 'Ignore' }]);
});

const teams = (count) => boundOf(times(count, (index) => inTeam(`p${index}`, `t${index}`)));

it.each([
  { selectors: 8, preferred: 0, entries: 8, unchecked: 0 },
  { selectors: 8, preferred: 8, entries: 8, unchecked: 0 },
  { selectors: 9, preferred: 0, entries: 8, unchecked: 2 },
  { selectors: 12, preferred: 3, entries: 8, unchecked: 5 },
  { selectors: 12, preferred: 10, entries: 11, unchecked: 2 },
  { selectors: 12, preferred: 12, entries: 12, unchecked: 0 },
])(
  '$selectors selectors, of which $preferred are preferred, get $entries entries',
  ({ selectors, preferred, entries, unchecked }) => {
    const bound = teams(selectors);
    const digests = bound.slice(0, preferred).map(({ checks }) => digestOfChecks(checks));
    const plans = planEntries(bound, digests);
    const left = plans.filter(({ checks }) => digestOfChecks(checks) === '').flatMap((plan) => plan.bound);

    expect({ entries: plans.length, unchecked: left.length }).toEqual({ entries, unchecked });
    expect(left.filter(({ checks }) => digests.includes(digestOfChecks(checks)))).toEqual([]);
    expect(plans.flatMap((plan) => plan.bound)).toHaveLength(selectors);
  },
);

it('equal groups are in the order of their digests, whatever that of the bindings is', () => {
  for (const bound of [teams(5), teams(5).toReversed()]) {
    const digests = planEntries(bound).map(({ checks }) => digestOfChecks(checks));
    expect(digests).toEqual(digests.toSorted());
  }
});

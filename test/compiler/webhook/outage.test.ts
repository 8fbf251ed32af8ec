import { expect, it } from 'vitest';
import {
  denyBindingsIn,
  outageInPhase,
  outageOf,
  unfilteredWarnings,
  widenedWarnings,
} from '#compiler/webhook/outage.ts';
import { planRouting } from '#compiler/webhook/routing.ts';
import { mutation, policy, withParam } from '../../support/fixtures/manifests.ts';
import { exceptionFor, is, times, viewFrom, where, withBinding } from './fixtures.ts';

const FILTERED = { prefilter: true };
const CLOSED = { failClosed: true };
const on = (name, fields, expression) => policy(name, expression, where(fields));
const WARNING = on('a', { actions: ['Warn'] });
const IGNORING = on('a', { failurePolicy: 'Ignore' });
/** The filter cannot know a param that is not published with the policies. */
const UNFILTERED = policy('a', "params.data.on == 'yes'", withParam({ name: 'settings', namespace: 'ops' }));
const NEEDS_PATCH = where({
  variables: [
    { name: 'other', expression: 'true' },
    { name: 'posternNeedsPatch', expression: '!has(object.data)' },
  ],
});

const routingOf = (manifests, options) => planRouting([viewFrom(manifests)], options).routing;
const NOTHING = { refusesViolators: [], refusesAll: [], skips: [] };

it.each([
  ['a denial that fails open', policy('a'), {}, 'skips'],
  ['a denial that fails closed', policy('a'), CLOSED, 'refusesAll'],
  ['a filtered denial', policy('a'), FILTERED, 'refusesViolators'],
  ['one that ignores errors', IGNORING, FILTERED, 'skips'],
  ['one that cannot be filtered', UNFILTERED, FILTERED, 'skips'],
  ['the same, failing closed', UNFILTERED, { ...FILTERED, ...CLOSED }, 'refusesAll'],
  ['a denial that is also native', policy('a'), {}, 'refusesViolators', ['a']],
  ['a mutation with the name of that', mutation('a'), {}, 'skips', ['a']],
  ['a warning', WARNING, {}, undefined],
  ['a warning in a cluster that fails closed', WARNING, CLOSED, undefined],
  ['the same with a filter', WARNING, { ...FILTERED, ...CLOSED }, undefined],
  [
    'a mutation that says when it patches',
    mutation('a', undefined, NEEDS_PATCH),
    { ...FILTERED, ...CLOSED },
    'refusesUnpatched',
  ],
  [
    'one that does not',
    mutation('a', undefined, where({ variables: [{ name: 'other', expression: 'true' }] })),
    { ...FILTERED, ...CLOSED },
    'refusesAll',
  ],
])('in an outage, %s', (_, manifests, options, effect, native = []) => {
  expect(outageOf(routingOf(manifests, options), viewFrom(manifests), native)).toEqual({
    ...NOTHING,
    ...(effect && { [effect]: ['a'] }),
  });
});

it('an outage can be told for one phase', () => {
  const manifests = [policy('a'), mutation('b')];

  expect(outageInPhase('mutate', routingOf(manifests, {}), viewFrom(manifests), []).skips).toEqual(['b']);
});

const excepting = (name, more) => exceptionFor(name, { policies: ['a'], ...more });

it.each([
  ['nothing', [policy('a'), excepting('x')], [policy('a'), excepting('x', { expires: '2098-01-01' })], undefined],
  [
    'a denial to a warning',
    [policy('a'), policy('b', 'false')],
    [WARNING, policy('b', 'false')],
    { stillRefused: ['a'] },
  ],
  ['a denial to one that ignores errors', [on('a', {})], [IGNORING], { stillRefused: ['a'] }],
  ['a warning to a denial', [WARNING], [policy('a')], { notYetRefused: ['a'] }],
  ['a warning to one that ignores errors', [WARNING], [IGNORING], undefined],
  [
    'new exceptions',
    [policy('a'), excepting('x')],
    [policy('a'), excepting('z'), excepting('x'), excepting('y')],
    { newExceptions: ['y', 'z'] },
  ],
  [
    'an exception that has ended',
    [policy('a'), excepting('x'), excepting('y')],
    [policy('a'), excepting('y')],
    { endedExceptions: ['x'] },
  ],
  [
    'a changed exception',
    [policy('a'), excepting('x')],
    [policy('a'), excepting('x', { namespaces: ['tools'] })],
    { newExceptions: ['x'], endedExceptions: ['x'] },
  ],
  ['an exception from a warning', [WARNING, policy('b')], [WARNING, policy('b'), excepting('x')], undefined],
  [
    'an exception from a policy that also warns',
    [withBinding(policy('a'), 'b', where({ actions: ['Warn'] }))],
    [withBinding(policy('a'), 'b', where({ actions: ['Warn'] })), excepting('x')],
    { newExceptions: ['x'] },
  ],
])('until the next sync, the webhooks lag behind a change of %s', (_, before, after, lag) => {
  const { outdated } = outageOf(routingOf(before, FILTERED), viewFrom(after), []);

  expect(outdated).toEqual(
    lag && { stillRefused: [], notYetRefused: [], newExceptions: [], endedExceptions: [], ...lag },
  );
});

it('they do not lag behind an exception from one of two policies that do the same', () => {
  const manifests = [policy('a'), policy('b'), excepting('x')];

  expect(outageOf(routingOf(manifests, FILTERED), viewFrom(manifests), []).outdated).toBeUndefined();
});

it('they also lag behind an exception from a mutation that fails closed', () => {
  const routing = routingOf([mutation('a')], { ...FILTERED, ...CLOSED });
  const after = viewFrom([mutation('a'), exceptionFor('x', { mutations: ['a'] })]);

  expect(outageOf(routing, after, []).outdated.newExceptions).toEqual(['x']);
});

/** Says of each entry that its exceptions were widened so far. */
function widened(routing, ...levels) {
  const entries = levels.map((level) => {
    const [first] = structuredClone(routing.entries);
    first.prefilter.exact.widened = level;
    return first;
  });
  return { ...routing, entries };
}

it('the widest of the widened exceptions is reported', () => {
  const exact = routingOf([policy('a')], FILTERED);
  const routing = widened(exact, 'containers', undefined, 'namespaces');

  expect(outageOf(routing, viewFrom([policy('a')]), []).widened).toBe('namespaces');
  expect(widenedWarnings(routing)).toMatchObject([{ message: expect.stringContaining('the neighbours') }]);
  expect(widenedWarnings(exact)).toEqual([]);
});

it.each([
  ['without a filter', {}, undefined, [], 0],
  ['but for a native one', {}, undefined, ['a'], 1],
  ['with a filter', FILTERED, undefined, [], 2],
  ['with exceptions that open their namespaces', FILTERED, 'namespaces', [], 2],
  ['with exceptions that open their policies', FILTERED, 'policies', [], 1],
])('the Deny bindings that hold %s', (_, options, level, native, holding) => {
  const manifests = [
    policy('a'),
    policy('b', 'false'),
    on('c', { actions: ['Warn'] }),
    mutation('d'),
    excepting('x'),
    exceptionFor('y', { policies: ['c'] }),
  ];
  const planned = routingOf(manifests, options);
  const routing = level ? widened({ ...planned, entries: planned.entries.slice(1) }, level) : planned;

  expect(denyBindingsIn(routing, viewFrom(manifests), native)).toEqual({ total: 2, holding });
});

it.each([
  ['a filtered binding', [policy('a')], FILTERED, []],
  [
    'one with an obstacle',
    [UNFILTERED, policy('b')],
    FILTERED,
    [/^not filtered, because .*param.*: a; .*an outage refuses/],
  ],
  ['an entry without a filter', [policy('a'), policy('b')], {}, [/no room left: a, b; .*an outage refuses/]],
  [
    'too many selectors',
    times(10, (index) => on(`p${index}`, { actions: ['Warn'], namespaces: [is('team', `t${index}`)] })),
    FILTERED,
    [/these webhooks have 7\./],
  ],
])('the warnings about %s', (_, manifests, options, patterns) => {
  const warnings = unfilteredWarnings(routingOf(manifests, options), viewFrom(manifests));

  expect(warnings.map(({ message, help }) => `${message}; ${help}`)).toEqual(
    patterns.map((pattern) => expect.stringMatching(pattern)),
  );
});

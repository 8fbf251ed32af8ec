import { expect, it } from 'vitest';
import { planRouting } from '#compiler/webhook/routing.ts';
import { digestOfChecks } from '#engine/webhook';
import { compile, mutation, policy } from '../../support/fixtures/manifests.ts';
import { boundOf, exceptionFor, has, is, rule, times, viewFrom, where, withBinding } from './fixtures.ts';

const inTeams = (count, name, fields = {}) =>
  times(count, (index) =>
    policy(`${name}-${index}`, undefined, where({ namespaces: [is(name, `t${index}`)], ...fields })),
  );

/** The labels that the selectors of the webhooks test, each with the number of those webhooks. */
function selectorsOf(manifests, options) {
  const { entries } = planRouting([compile(manifests)], { skipsFilters: true, ...options }).routing;
  const keys = entries.flatMap(({ checks }) => checks.namespace.map(({ key }) => key));
  return Object.fromEntries(keys.map((key) => [key, keys.filter((other) => other === key).length]));
}

const FILTERED = { prefilter: true };
const twice = (manifests) => manifests.map((pair) => withBinding(pair, `${pair[1].metadata.name}-again`, {}));

it.each([
  ['seven Deny selectors without a prefilter', inTeams(12, 'deny'), {}, { deny: 7 }],
  ['all of them with one', inTeams(12, 'deny'), FILTERED, { deny: 12 }],
  [
    'as many as leave room beside a long certificate',
    inTeams(20, 'deny'),
    { ...FILTERED, caBundleLength: 6_000 },
    { deny: 14 },
  ],
  ['seven if not even ten do', inTeams(20, 'deny'), { ...FILTERED, caBundleLength: 12_000 }, { deny: 7 }],
  [
    'as many as fit into the path of a Service',
    [policy('all'), ...inTeams(20, 'deny')],
    { ...FILTERED, callsService: true },
    { deny: 14 },
  ],
  [
    'the same for a known Service',
    [policy('all'), ...inTeams(20, 'deny')],
    { ...FILTERED, service: { namespace: 'postern' } },
    { deny: 14 },
  ],
  [
    'denials before warnings with more bindings',
    [...inTeams(7, 'deny'), ...twice(inTeams(7, 'warn', { actions: ['Warn'] }))],
    {},
    { deny: 7 },
  ],
  [
    'denials that hold in an outage before the others',
    [...inTeams(7, 'deny'), ...twice(inTeams(7, 'any', { failurePolicy: 'Ignore' }))],
    {},
    { deny: 7 },
  ],
  [
    'denials that match something',
    [
      ...twice([policy('all')]),
      ...inTeams(7, 'deny'),
      ...twice(inTeams(7, 'idle', { bindingRules: [rule('pods')] })),
      ...twice(inTeams(7, 'warn', { actions: ['Warn'] })),
    ],
    {},
    { deny: 7 },
  ],
])('the API server matches %s', (_, manifests, options, expected) => {
  expect(selectorsOf(manifests, options)).toEqual(expected);
});

const labelled = (key, fields) => mutation(key, undefined, where({ namespaces: [has(key)], ...fields }));
const AGAIN = { reinvocationPolicy: 'IfNeeded' };
const FIRST = { mutateFirst: true };

it.each([
  ['three calls', [...'abc'].map((key) => labelled(key)), FIRST, false],
  ['four calls', [...'abcd'].map((key) => labelled(key)), FIRST, true],
  ['four calls without `mutateFirst`', [...'abcd'].map((key) => labelled(key)), {}, false],
  [
    'four that exclude each other',
    [...'abcd'].map((key) => labelled(key, { namespaces: [is('env', key)] })),
    FIRST,
    false,
  ],
  [
    'two that a prefilter also makes late',
    [labelled('a', AGAIN), labelled('b', AGAIN)],
    { ...FIRST, ...FILTERED },
    true,
  ],
  ['the same without a prefilter', [labelled('a', AGAIN), labelled('b', AGAIN)], FIRST, false],
  ['two that are never late', [labelled('a'), labelled('b')], { ...FIRST, ...FILTERED }, false],
  [
    'four that would still be four',
    [mutation('all'), ...[...'abc'].map((key) => labelled(key, { rules: [rule('configmaps namespaces')] }))],
    FIRST,
    false,
  ],
])('whether mutations with %s are joined', (_, manifests, options, isJoined) => {
  const { entries } = planRouting([compile(manifests)], { skipsFilters: true, ...options }).routing;

  expect(entries.some(({ share }) => share)).toBe(isJoined);
});

it('a binding that matches nothing gets no webhook', () => {
  expect(
    planRouting([compile(policy('a', undefined, where({ bindingRules: [rule('pods')] })))], {}).routing.entries,
  ).toEqual([]);
});

it.each(['a', 'b'])('`mutateFirst` changes no validating webhook, also if a canary changes %s', (changed) => {
  const revision = (edited) =>
    compile(
      [...'ab'].map((name) =>
        policy(name, name === edited ? 'has(object.data)' : undefined, where({ namespaces: [has(name)] })),
      ),
    );
  const entriesWith = (options) => planRouting([revision(), revision(changed)], options).routing.entries;

  expect(entriesWith(FIRST)).toEqual(entriesWith({}));
});

it.each([...'abcde'])(
  'of five selectors, that of %s is joined if its exception reads what another mutation writes',
  (name) => {
    const reading = exceptionFor('x', {
      mutations: [name],
      matchConditions: [{ name: 'a', expression: 'has(object.metadata.annotations.z)' }],
    });
    const view = viewFrom([...[...'abcde'].map((key) => labelled(key)), mutation('z'), reading]);
    const [joined] = planRouting([view], FIRST).routing.entries.filter(({ share }) => share);

    expect(joined.checks.namespace.map(({ key }) => key)).toContain(name);
  },
);

it('a mutation whose exception reads a field runs after the earlier one that writes it', () => {
  const reading = exceptionFor('x', {
    mutations: ['b'],
    matchConditions: [{ name: 'a', expression: 'has(object.metadata.annotations.a)' }],
  });
  const { entries } = planRouting([viewFrom([labelled('a'), mutation('b'), reading])], FIRST).routing;

  expect(entries.map(({ checks }) => checks.namespace)).toEqual([[has('a')], []]);
});

it('of equal Deny selectors, those with the lowest digests are matched, whatever the names of the policies are', () => {
  const manifests = inTeams(12, 'deny');
  const digestsIn = (list) =>
    list
      .map(({ checks }) => digestOfChecks(checks))
      .filter(Boolean)
      .sort();

  expect(digestsIn(planRouting([compile(manifests)], {}).routing.entries)).toEqual(
    digestsIn(boundOf(manifests)).slice(0, 7),
  );
});

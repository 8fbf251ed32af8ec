import { expect, it } from 'vitest';
import { planRouting } from '#compiler/webhook/routing.ts';
import { hashOf } from '#engine/webhook';
import { add, mutation, patching, policy, withParam } from '../../support/fixtures/manifests.ts';
import { exceptionFor, has, rule, viewFrom, where } from './fixtures.ts';

const on = (name, fields, expression) => policy(name, expression, where(fields));
const WARNING = on('warns', { actions: ['Warn'] }, 'has(object.data)');
/** The filter cannot know a param that is not published with the policies. */
const unfiltered = (name) =>
  policy(name, `params.data.${name} == 'yes'`, withParam({ name: 'settings', namespace: 'ops' }));

const entriesOf = (revisions, options) =>
  planRouting(revisions.map(viewFrom), { prefilter: true, ...options }).routing.entries;
const firstEntry = (manifests, options) => entriesOf([manifests], options)[0];
const isSorted = (list) => String(list) === String(list.toSorted());

it('records what its webhooks were made for, in a stable order', () => {
  const denials = [...'abcd'].map((name) => policy(name, `object.metadata.name != '${name}'`));
  const exceptions = [
    exceptionFor('z', { policies: ['a'] }),
    exceptionFor('y', { policies: ['b', 'warns'] }),
    exceptionFor('x', { policies: ['warns'] }),
  ];
  const { prefilter } = firstEntry([...denials, WARNING, ...[...'uvw'].map(unfiltered), ...exceptions]);
  const { bindings, closing, exact } = prefilter;

  expect([bindings.length, closing.length, Object.keys(prefilter.unfiltered).length]).toEqual([8, 4, 3]);
  expect([bindings, closing, Object.keys(prefilter.unfiltered)].map(isSorted)).toEqual([true, true, true]);
  expect(Object.keys(exact.names)).toEqual(closing);
  expect(exact).toStrictEqual({
    names: exact.names,
    exceptions: [expect.stringMatching(/^y\//), expect.stringMatching(/^z\//)],
  });
});

it("an exception's key does not depend on the policies that fail open", () => {
  const keysFor = (policies) =>
    firstEntry([policy('a'), WARNING, exceptionFor('x', { policies })]).prefilter.exact.exceptions;

  expect(keysFor(['a', 'warns'])).toEqual(keysFor(['a']));
});

it('the order of the policies changes no condition', () => {
  const manifests = [policy('a', 'has(object.data)'), policy('b'), policy('c', 'has(object.immutable)')];
  const reversed = { ...viewFrom(manifests), validating: viewFrom(manifests).validating.toReversed() };

  const conditionsIn = ([{ parts }]) => parts.map(({ matchConditions }) => matchConditions);

  expect(conditionsIn(planRouting([reversed], { prefilter: true }).routing.entries)).toEqual(
    conditionsIn(entriesOf([manifests])),
  );
});

it('the requests of other revisions are sent, and only those of the first fail closed', () => {
  const canary = [policy('a'), policy('b', 'has(object.immutable)')];
  const [{ prefilter, parts }] = entriesOf([[policy('a')], canary, canary]);
  const isSentTo = (mode) =>
    JSON.stringify(parts.filter(({ failurePolicy }) => failurePolicy === mode)).includes('immutable');

  expect([prefilter.bindings.length, Object.values(prefilter.exact.names)]).toEqual([2, ['a']]);
  expect({ open: isSentTo('Ignore'), closed: isSentTo('Fail') }).toEqual({ open: true, closed: false });
});

it.each([
  ['all its denials are filtered', [policy('a'), policy('b', 'false')], 'postern-object-violates-a-policy'],
  ['one of them is not', [policy('a'), unfiltered('b')], 'postern-object-violates-a-policy-or-needs-a-check'],
])('the name of the closed webhook if %s', (_, manifests, prefix) => {
  expect(firstEntry(manifests, { failClosed: true }).parts[0].name.split('.')[0]).toBe(prefix);
});

const IGNORING = [...'zyx'].map((name) => on(name, { failurePolicy: 'Ignore' }, `object.metadata.name != '${name}'`));

it.each([
  ['a closed and an open webhook', [policy('a'), WARNING], {}, []],
  ['denials that only the open one sends', [policy('a'), ...IGNORING], {}, [...'xyz']],
  ['only an open webhook', [WARNING], {}, undefined],
  ['mutations', [mutation('a')], { failClosed: true }, undefined],
])('the pair in the URLs of %s', (_, manifests, options, open) => {
  for (const { pair } of firstEntry(manifests, options).parts)
    expect(pair?.open).toEqual(open?.map((name) => hashOf(name)).sort());
});

const again = (name, fields) =>
  patching(name, add('/data/pool', "'a'"), where({ reinvocationPolicy: 'IfNeeded', ...fields }));
const READS_OBJECT = { conditions: ['!has(object.data)'] };

it.each([
  ['whose filter reads the object', [again('a', READS_OBJECT)], [true]],
  ['with a selector for objects', [again('a', { objects: [has('app')] })], [true]],
  ['that is always called', [again('a')], [false]],
  ['that is never reinvoked', [again('a', { ...READS_OBJECT, reinvocationPolicy: 'Never' })], [false]],
  [
    'that must follow a reinvoked one',
    [again('a', READS_OBJECT), again('b', { namespaces: [has('env')], rules: [rule('configmaps namespaces')] })],
    [true, true],
  ],
  ['that must follow another one', [again('a', { reinvocationPolicy: 'Never' }), again('b')], [false, false]],
])('whether a mutation %s is in the late configuration', (_, manifests, expected) => {
  const entries = entriesOf([manifests], { mutateFirst: true, failClosed: true });

  expect(entries.map(({ parts }) => parts.some(({ isLate }) => isLate))).toEqual(expected);
});

it('a mutating entry leaves out the exceptions from mutations, and not those from a validation of the same name', () => {
  const manifests = [
    mutation('a'),
    policy('a'),
    exceptionFor('x', { mutations: ['a'] }),
    exceptionFor('y', { policies: ['a'] }),
  ];

  expect(firstEntry(manifests, { failClosed: true }).prefilter.exact.exceptions).toEqual([
    expect.stringMatching(/^x\//),
  ]);
});

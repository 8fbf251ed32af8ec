import { expect, it } from 'vitest';
import { dependenciesIn, lateNamespaceSelectorsIn, misplacedIn } from '#compiler/webhook/order/inversions.ts';
import { entryName } from '#engine/webhook';
import { add, compile, mutation, patching } from '../../../support/fixtures/manifests.ts';
import { has, namesIn, rule, SETTINGS, where } from '../fixtures.ts';

const writing = (name, path, fields) => patching(name, add(path, "'x'"), where(fields));
const POOL = '/data/pool';
const LABEL = '/metadata/labels/app';
const SELECTS = { objects: [has('app')] };

/** `b a` calls the policy `b`, and then `a`. `ab` has both in one call. */
function routingOf(calls) {
  const after = (name) => String.fromCharCode(name.charCodeAt(0) + 1);
  const nameOf = (names) => entryName({ range: { from: names[0], before: after(names.at(-1)) } });
  return { ...SETTINGS, entries: calls.split(' ').map((names) => ({ phase: 'mutate', name: nameOf(names) })) };
}

it.each([
  ['a b', ['a before b']],
  ['b a', ['a before b, inverted']],
  ['ab c', []],
])('the dependencies between the calls %s', (calls, expected) => {
  const compiled = compile([writing('a', POOL), writing('b', POOL), writing('c', '/data/disk')]);

  expect(
    dependenciesIn(routingOf(calls), compiled).map(
      ({ first, second, isInverted }) =>
        `${first.policy.name} before ${second.policy.name}${isInverted ? ', inverted' : ''}`,
    ),
  ).toEqual(expected);
});

const THROUGH_B = [
  patching('a', `${add(LABEL, "'x'")} + ${add('/data/disk', "'x'")}`),
  patching('b', `${add('/data/disk', "'x'")} + ${add(POOL, "'x'")}`),
  writing('c', POOL, SELECTS),
];

it.each([
  ['runs against the names', 'b a', [writing('a', POOL), writing('b', POOL)], 'b'],
  ['is selected after its label is written', 'a b', [writing('a', LABEL), writing('b', POOL, SELECTS)], 'b'],
  ['is selected before that', 'b a', [writing('a', LABEL), writing('b', POOL, SELECTS)], ''],
  ['is selected in the same call', 'ab c', [writing('a', LABEL), writing('b', POOL, SELECTS), mutation('c')], ''],
  ['must follow the writer', 'a b', [writing('a', LABEL), writing('b', LABEL, SELECTS)], ''],
  ['must follow it through a third', 'a b c', THROUGH_B, ''],
  ['only follows a third', 'a b c', [writing('a', LABEL), writing('b', POOL), writing('c', POOL, SELECTS)], 'c'],
  [
    'writes the label of the writer too',
    'a b',
    [writing('a', LABEL, { objects: [has('tier')] }), writing('b', '/metadata/labels/tier', SELECTS)],
    '',
  ],
])('a mutation that %s', (_, calls, manifests, misplaced) => {
  expect(namesIn({ bound: misplacedIn(routingOf(calls), compile(manifests)) })).toBe(misplaced);
});

it.each([
  ['a b c', ['b after a']],
  ['b a c', []],
  ['ab c', []],
])('the late selectors of Namespaces in the calls %s', (calls, expected) => {
  const rules = [rule('namespaces')];
  const compiled = compile([
    writing('a', LABEL, { rules }),
    writing('b', '/metadata/name', { rules, namespaces: [has('app')] }),
    mutation('c'),
  ]);

  expect(
    lateNamespaceSelectorsIn(routingOf(calls), compiled).map(
      ({ selecting, writer }) => `${selecting.policy.name} after ${writer.policy.name}`,
    ),
  ).toEqual(expected);
});

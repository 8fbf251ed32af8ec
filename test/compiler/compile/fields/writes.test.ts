/** What a mutation does to the fields that it names. */
import { expect, it } from 'vitest';
import { writesOf } from '#compiler/compile/fields/writes.ts';
import { compile, mutation, patching } from '../../../support/fixtures/manifests.ts';

it.each([
  ['copy', "from: '/data/old'", { 'data.new': 'set', 'data.old': 'read' }],
  ['move', "from: '/data/old'", { 'data.new': 'set', 'data.old': 'set' }],
  ['test', "value: 'x'", { 'data.new': 'read' }],
])('`%s` with %s has the effects %j', (op, member, effects) => {
  const [policy] = compile([patching('rename', `[JSONPatch{op: '${op}', path: '/data/new', ${member}}]`)]).mutating;

  expect(Object.fromEntries(writesOf(policy).map(({ path, effect }) => [path.join('.'), effect]))).toEqual(effects);
});

it('with known params, the writes of both branches of a conditional are found', () => {
  const expression = "has(object.data) ? Object{data: {'a': 'x'}} : Object{data: {'b': 'x'}}";
  const spec = { mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }] };
  const [policy] = compile([mutation('either', undefined, { spec })]).mutating;

  expect(writesOf(policy, [{}]).map(({ path }) => path.join('.'))).toEqual(['data.a', 'data.b']);
});

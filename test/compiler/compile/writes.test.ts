/** What the operations of a JSON Patch do to the fields that they name. */
import { expect, it } from 'vitest';
import { writesOf } from '#compiler/compile/fields/writes.ts';
import { compile, patching } from '../../support/fixtures/manifests.ts';

it.each([
  ['copy', "from: '/data/old'", { 'data.new': 'set', 'data.old': 'read' }],
  ['move', "from: '/data/old'", { 'data.new': 'set', 'data.old': 'set' }],
  ['test', "value: 'x'", { 'data.new': 'read' }],
])('`%s` with %s has the effects %j', (op, member, effects) => {
  const [policy] = compile([patching('rename', `[JSONPatch{op: '${op}', path: '/data/new', ${member}}]`)]).mutating;

  expect(Object.fromEntries(writesOf(policy).map(({ path, effect }) => [path.join('.'), effect]))).toEqual(effects);
});

import { expect, it } from 'vitest';
import {
  canMeet,
  mustPrecede,
  selectsByLabelOf,
  selectsNamespaceByLabelOf,
} from '#compiler/webhook/order/dependencies.ts';
import { add, patching } from '../../../support/fixtures/manifests.ts';
import { boundOf, has, is, NAME, rule, where } from '../fixtures.ts';

const writing = (name, path, fields) => boundOf(patching(name, add(path, "'x'"), where(fields)))[0];
const NAMESPACES = { rules: [rule('namespaces')] };
const inEnv = (env) => ({ namespaces: [is('env', env)] });

it.each([
  ['the earlier name', 'a', 'b', true],
  ['the later name', 'b', 'a', false],
  ['the same name', 'a', 'a', false],
])('whether of two writers of a field, the one with %s must run first', (_, first, second, expected) => {
  expect(mustPrecede(writing(first, '/data/pool'), writing(second, '/data/pool'), [])).toBe(expected);
});

it.each([
  [
    'one of their rules each',
    { rules: [rule('pods'), rule('secrets')] },
    { rules: [rule('nodes'), rule('secrets')] },
    true,
  ],
  ['other resources', {}, { rules: [rule('secrets')] }, false],
  ['other namespaces', inEnv('a'), inEnv('b'), false],
  ['other namespaces by name', { namespaces: [is(NAME, 'a')] }, { namespaces: [is(NAME, 'b')] }, false],
  ['the same for Nodes', { rules: [rule('nodes')], ...inEnv('a') }, { rules: [rule('nodes')], ...inEnv('b') }, true],
])('whether a request can match two bindings with %s', (_, first, second, expected) => {
  expect(canMeet(writing('a', '/metadata/name', first), writing('b', '/metadata/name', second))).toBe(expected);
});

it.each([
  ['an object selector', { objects: [has('env')] }, {}, 'object'],
  ['one for another label', { objects: [has('app')] }, {}, 'none'],
  ['one for another resource', { objects: [has('env')], rules: [rule('pods')] }, {}, 'none'],
  ['a namespace selector of ConfigMaps', inEnv('a'), {}, 'none'],
  [
    'one of Namespaces, also if it excludes the writer',
    { ...inEnv('a'), rules: [rule('pods'), rule('namespaces')] },
    { ...inEnv('b'), rules: [rule('secrets'), rule('namespaces')] },
    'namespace',
  ],
  ['one of Namespaces, if the writer has none', { ...inEnv('a'), ...NAMESPACES }, {}, 'none'],
  ['no selector', NAMESPACES, NAMESPACES, 'none'],
])('a written label and %s', (_, ofSelecting, ofWriter, changed) => {
  const [selecting, writer] = [
    writing('a', '/metadata/name', ofSelecting),
    writing('b', '/metadata/labels/env', ofWriter),
  ];

  expect({ any: selectsByLabelOf(selecting, writer), namespace: selectsNamespaceByLabelOf(selecting, writer) }).toEqual(
    { any: changed !== 'none', namespace: changed === 'namespace' },
  );
});

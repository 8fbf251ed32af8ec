/** A binding that no sound filter exists for says why, and all its requests go to the function. */
import { expect, it } from 'vitest';
import { create, podOf } from './growing.ts';
import { compile, judgeOf, policy } from './judge.ts';

const NEWER_SYNTAX = 'older API servers do not know the syntax of a pattern';

it.each([
  ["!object.metadata.name.matches('(?<word>bad)')", NEWER_SYNTAX],
  [String.raw`!object.metadata.name.matches(r'\p{Greek}')`, NEWER_SYNTAX],
  ["!'-'.matches(object.metadata.name)", 'a pattern depends on the request'],
  ['object.spec.containers.indexOf(object.spec.containers[0]) == 0', 'it calls `indexOf` on a list of objects'],
  [
    "object.metadata.name.format([]) != 'bad'",
    'the text or the number of arguments of `format` depends on the request',
  ],
  ["!('bad' in {object.metadata.name: 1})", 'the keys of a map are not fixed strings'],
])('%s', (expression, reason) => {
  const [judge, request] = [judgeOf(compile(policy('p', expression))), create(podOf())];
  expect(judge.obstacles).toEqual([reason]);
  expect([judge.decided(request).isDenied, judge.sent(request)]).toEqual([false, { calls: ['ignore'], errors: [] }]);
});

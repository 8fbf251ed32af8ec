import { expect, it } from 'vitest';
import { policyPatches } from '#runtime/admission/policy-patches.ts';

const adding = (...paths) => paths.map((path) => ({ op: 'add', path, value: 1 }));
const change = (policy, before, after) => ({ policy, before, after });

it.each([
  { name: 'no policy has run', patch: adding('/a'), changes: undefined, named: [] },
  {
    name: 'the changes cancel out',
    patch: [],
    changes: [change('p', {}, { a: 1 }), change('q', { a: 1 }, {})],
    named: [],
  },
  {
    name: 'one policy adds and then replaces',
    patch: adding('/a'),
    changes: [change('p', {}, { gone: 1 }), change('p', { gone: 1 }, { a: 1 })],
    named: [{ policy: 'p', paths: ['/a'] }],
  },
  {
    name: 'one of two runs again, and a third changes nothing',
    patch: adding('/a', '/b', '/c'),
    changes: [
      change('p', {}, { a: 1 }),
      change('q', {}, { b: 1 }),
      change('idle', {}, {}),
      change('p', {}, { a: 2, c: 1 }),
    ],
    named: [
      { policy: 'p', paths: ['/a', '/c'] },
      { policy: 'q', paths: ['/b'] },
    ],
  },
])('a patch names who changed what, if $name', ({ patch, changes, named }) => {
  expect(policyPatches({ patch, changes })).toStrictEqual(named);
});

const describePaths = (paths) => policyPatches({ patch: adding(...paths), changes: [change('p')] })[0];
const numbered = (length) => Array.from({ length }, (_, index) => `/${index}`);

it('a patch lists 20 paths, and counts the others', () => {
  expect(describePaths(numbered(20))).toStrictEqual({ policy: 'p', paths: numbered(20) });
  expect(describePaths(numbered(23))).toStrictEqual({ policy: 'p', paths: numbered(20), morePaths: 3 });
});

it('a path is cut after 200 characters', () => {
  expect(describePaths(['a'.repeat(200), 'b'.repeat(201)]).paths).toEqual(['a'.repeat(200), `${'b'.repeat(200)}…`]);
});

it('a policy is still named if its change is too large to compare', () => {
  const large = () => ({ list: Array(3_000_000).fill(0) });
  const changes = [change('p', {}, { a: 1 }), change('q', large(), { list: [...large().list, 1] })];

  expect(policyPatches({ patch: adding('/a'), changes })).toEqual([
    { policy: 'p', paths: ['/a'] },
    { policy: 'q', paths: [] },
  ]);
});

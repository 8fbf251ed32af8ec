import { expect, it } from 'vitest';
import { mergeFile } from '#authoring/catalog/merge-copy.ts';
import { keepsMergedValues } from '#authoring/files/merged-values.ts';
import { mergeWorkflow, mergeYaml } from '#fleet/scaffold/upgrade/merge.ts';

const MERGES = {
  'a configuration': mergeYaml,
  'a workflow': mergeWorkflow,
  'a copy of a policy': (texts, io) => {
    const name = 'tests.yaml';
    const [copy, origin, shipped] = texts.map((text) => new Map([[name, text]]));
    return mergeFile('a', { name, source: name }, { copy, origin, shipped }, io);
  },
};

it.each(Object.entries(MERGES))(
  'in %s, a change that reaches another field by an anchor conflicts',
  async (_, merge) => {
    const old = 'first:\n  a: 1\n  b: 1\nbetween: 1\nsecond:\n  a: 1\n  b: 1\n';
    const next = old.replace('b: 1', 'b: 2');
    const anchored = old.replace('first:', 'first: &shared');
    const aliased = anchored.replace(/second:.*/s, 'second: *shared\n');

    expect(await merge([anchored, old, next], process)).toEqual({
      text: anchored.replace('b: 1', 'b: 2'),
      hasConflict: false,
    });
    expect(await merge([aliased, old, next], process)).toEqual({
      hasConflict: true,
      text: expect.stringContaining('<<<<<<< yours'),
    });
  },
);

it.each([
  // What, yours, old, new, a right merge, a wrong one.
  ['a change of each side', '{a: 2, b: 1}', '{a: 1, b: 1}', '{a: 1, b: 2}', '{a: 2, b: 2}', '{a: 1, b: 2}'],
  ['an inherited value', '{<<: {a: 1}}', '{}', '{a: 2}', '{<<: {a: 1}}', '{<<: {a: 1}, a: 2}'],
  ['a deletion', '{a: 2, b: 1}', '{a: 1, b: 1}', '{a: 1}', '{a: 2}', '{a: 2, b: 1}'],
  ['the parent of a new field', '{a: {c: 1}}', '{a: {}}', '{a: {}, b: {}}', '{a: {c: 1}, b: {}}', '{a: {}, b: {c: 1}}'],
  ['a renamed field', '{b: {c: 1}}', '{a: {c: 1}}', '{a: {c: 2}}', '{b: {c: 2}}', '{d: {c: 2}}'],
  [
    'the item of a new field',
    '[{name: a, c: 1}]',
    '[{name: a}]',
    '[{name: a}, {name: b}]',
    '[{name: a, c: 1}, {name: b}]',
    '[{name: a}, {name: b, c: 1}]',
  ],
])('a merge must keep %s', (_, yours, old, next, right, wrong) => {
  expect([right, wrong].map((merged) => keepsMergedValues([yours, old, next], merged))).toEqual([true, false]);
});

import { expect, it } from 'vitest';
import { REPORTS } from '#authoring/check/reports/reports.ts';
import { junitText } from '#authoring/output';

const namesIn = (text) => [...text.matchAll(/<testcase classname="[^"]*" name="([^"]*)"/g)].map(([, name]) => name);
const inFile = (name, file, group = 'Pod') => ({ group, name, place: file && { file, line: 1 }, failures: [] });

it.each([
  {
    rule: 'unique names stay',
    cases: [inFile('a', 'x'), inFile('b', 'x'), inFile('a', 'x', 'Job')],
    names: ['a', 'b', 'a'],
  },
  {
    rule: 'equal names get their files',
    cases: [inFile('a', 'dev'), inFile('a', 'prod')],
    names: ['a (dev)', 'a (prod)'],
  },
  {
    rule: 'in one file they get numbers',
    cases: Array(3).fill(inFile('a', 'x')),
    names: ['a (x)', 'a (x) #2', 'a (x) #3'],
  },
  { rule: 'so they do without a file', cases: Array(2).fill(inFile('a')), names: ['a', 'a #2'] },
  {
    rule: "no case takes another's name",
    cases: [inFile('a'), inFile('a'), inFile('a #2')],
    names: ['a', 'a #3', 'a #2'],
  },
  {
    rule: 'a character that XML drops makes no difference',
    cases: [inFile('a'), inFile('a\u0001')],
    names: ['a', 'a #2'],
  },
])('$rule', ({ cases, names }) => {
  expect(namesIn(junitText('suite', cases))).toEqual(names);
});

it('the objects of two overlays are named by those, and so is a failure', () => {
  const denial = { policy: 'tags', binding: 'tags', action: 'Deny', message: 'no latest' };
  const rendered = (kustomization, findings) => ({
    name: 'Deployment shop/web',
    result: findings.length > 0 ? 'denied' : 'allowed',
    subject: { place: { file: 'base/web.yaml', line: 1, kustomization } },
    findings,
  });
  const text = REPORTS.junit([rendered('dev/kustomization.yaml', []), rendered('prod/kustomization.yaml', [denial])]);

  expect(namesIn(text)).toEqual(['dev', 'prod'].map((name) => `Deployment shop/web (${name}/kustomization.yaml)`));
  expect(text).toMatch(/<failure message="[^"]*no latest[^"]*\(rendered by prod\/kustomization.yaml\)"/);
});

import { expect, it } from 'vitest';
import { chooseTests } from '../../../scripts/mutate/tests.ts';
import { projectWith } from '../project.ts';

const root = projectWith({
  'test/engine/cel/calls.test.ts': 'the largest file',
  'test/engine/cel/lists.test.ts': 'larger',
  'test/engine/cel/maps.test.ts': 'small',
  'test/engine/cel/fuzz.long.test.ts': '',
  'test/engine/cel/helper.ts': '',
  'test/e2e/built-worker.test.ts': '',
  'test/runtime/bundle/bundle.test.ts': '1',
  'test/runtime/facts/rbac.test.ts': '12',
  'test/runtime/admission/decide.test.ts': '123',
  'test/runtime/serve/app.test.ts': '1234',
  'test/runtime/store/s3.test.ts': '',
  'test/scenarios/function-simulation/instance.test.ts': '12345',
  'test/importer/import.test.ts': '12',
  'test/importer/rego/syntax/tokens.test.ts': '1',
  'test/importer/kyverno/match.test.ts': '',
  'test/docs.test.ts': '',
});

it.each([
  { name: 'its own test first', source: 'src/engine/cel/calls.ts', tests: ['calls', 'maps', 'lists'] },
  { name: 'the nearest folder', source: 'src/engine/cel/plan/a.ts', tests: ['maps', 'lists', 'calls'] },
  {
    name: 'the whole function',
    source: 'src/runtime/bundle/a.ts',
    tests: ['bundle', 'rbac', 'decide', 'app', 'instance'],
  },
  { name: 'also those above its folder', source: 'src/importer/rego/syntax/a.ts', tests: ['tokens', 'import'] },
  { name: 'what --tests names', source: 'src/a.ts', paths: ['test/runtime/store'], tests: ['s3'] },
])('a source gets the fast tests: $name', ({ source, paths, tests }) => {
  expect(chooseTests(root, [source], paths).map((file) => /(\w+)\.test/.exec(file)[1])).toEqual(tests);
});

it('a test of dist/ cannot judge a mutant', () => {
  expect(() => chooseTests(root, ['src/a.ts'], ['test/e2e'])).toThrow('There is no fast test in test/e2e');
});

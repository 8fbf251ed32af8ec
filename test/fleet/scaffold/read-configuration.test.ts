import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { stageFor } from '#fleet/scaffold/ci/gitlab-root.ts';
import { CI_SYSTEMS } from '#fleet/scaffold/ci/systems.ts';
import { changedSettings } from '#fleet/scaffold/upgrade/changed-settings.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

it.each([
  ['an alias', '.stages: &stages [.pre, build]\nstages: *stages\n'],
  ['a header with inputs', 'spec: {inputs: {}}\n---\nstages: [build]\n'],
  ['a tag of GitLab', 'stages: [build]\njob:\n  script:\n  - !reference [.setup, script]\n'],
])('the stages of a pipeline with %s are found', async (_, text) => {
  const folder = temporaryFolder('pipeline');
  await writeFile(join(folder, '.gitlab-ci.yml'), text);
  expect(await stageFor(folder, undefined)).toBe('build');
});

it("the project's folder is found through a merge key", () => {
  const pipeline = '.shared: &shared {PROJECT_FOLDER: admission}\njob:\n  variables:\n    <<: *shared\n';
  expect(CI_SYSTEMS.gitlab.projectOf(pipeline)).toBe('admission');
});

it("a workflow's trigger is named `on`", () => {
  expect(changedSettings('a.yml', 'on: [push]', 'on: [fork]')).toEqual(['on: ["push"] -> ["fork"]']);
});

it.each([
  ['a comment after a value', 'a = 1', 'a = 1 # why', []],
  ['a list of several lines', 'globs = [\n  "a",\n]', 'globs = [\n  "a",\n  "b",\n]', ['globs: ["a"] -> ["a","b"]']],
  ['an inline table', 'limits = {cpu_ms = 1}', '[limits]\ncpu_ms = 2', ['limits.cpu_ms: 1 -> 2']],
  [
    'the first of two tables with one name',
    '[[services]]\nbinding = "A"\nservice = "a"\n[[services]]\nbinding = "B"\nservice = "b"',
    '[[services]]\nbinding = "A"\nservice = "c"\n[[services]]\nbinding = "B"\nservice = "b"',
    ['services[A].service: "a" -> "c"'],
  ],
])('TOML is compared by its values: %s', (_, before, after, lines) => {
  expect(changedSettings('wrangler.toml', before, after)).toEqual(lines);
});

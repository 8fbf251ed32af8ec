/** The results of tests in the formats of other tools. */
import { fromRepositoryRoot } from '#authoring/files/repository-place.ts';
import { annotation, junitText } from '#authoring/output';
import { countText, type SuiteResult } from './test-suite.ts';

/** The formatters of test results, by the value of `--output`. */
export const TEST_REPORTS: Readonly<Record<'json' | 'junit' | 'github', (suite: SuiteResult) => string>> = {
  json: ({ results, failed }) => `${JSON.stringify({ passed: results.length - failed, failed, results }, null, 2)}\n`,
  junit: ({ results }) =>
    junitText(
      'postern test',
      results.map(({ file, line, name, differences }) => ({
        group: file,
        name,
        place: { file, line },
        failures: differences,
      })),
    ),
  github: ({ results, failed }) =>
    [
      ...results.flatMap(({ file, line, name, differences }) =>
        differences.map((text) =>
          annotation({ level: 'error', title: name, text, place: fromRepositoryRoot({ file, line }) }),
        ),
      ),
      countText(results.length, failed),
    ].join(''),
};

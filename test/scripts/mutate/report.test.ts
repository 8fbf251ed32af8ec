import { expect, it } from 'vitest';
import { formatReport } from '../../../scripts/mutate/report.ts';
import { projectWith } from '../project.ts';

const root = projectWith({ 'src/a.ts': 'if (a < b) {\n  run();\n}\n' });
const mutant = (status, replacement = '', [line, column, endLine, endColumn] = [1, 5, 1, 10]) => ({
  fileName: 'src/a.ts',
  location: { start: { line, column }, end: { line: endLine, column: endColumn } },
  replacement,
  status,
});

it('the report has each survivor with its line and code, and does not count what was not checked', () => {
  const results = [
    mutant('NoCoverage', '{}', [1, 12, 3, 2]),
    mutant('Survived', 'a <= b'),
    mutant('Killed'),
    mutant('Timeout'),
    mutant('RuntimeError'),
    mutant('Ignored'),
    { ...mutant('Ignored'), static: true },
  ];

  expect(formatReport(root, results).split('\n')).toEqual([
    'src/a.ts:1:5  a < b  →  a <= b',
    'src/a.ts:1:12  { run(); }  →  {}  (no test runs this)',
    'Not checked, because their code runs only while a module loads: 1',
    '3 of 5 mutants killed (60 %), 2 survived',
  ]);
});

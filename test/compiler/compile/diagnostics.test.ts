/**
 * What an author sees for a policy with many faults: golden files of our explanations and of the API server's texts.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { compilePolicies } from '#compiler/compile';
import { loadManifests } from '#compiler/manifest';
import { renderDiagnostic } from '#engine/diagnostics';

const read = (name: string): string => readFileSync(new URL(`diagnostics/${name}`, import.meta.url), 'utf8');

function diagnose(name: string): ReturnType<typeof compilePolicies>['diagnostics'] {
  const loaded = loadManifests([{ name, text: read(name) }]);
  return [...loaded.diagnostics, ...compilePolicies(loaded.documents).diagnostics];
}

test('each diagnostic shows what is wrong, where, and how to correct it', async () => {
  const shown = diagnose('faulty.yaml').map((diagnostic) => renderDiagnostic(diagnostic));
  await expect(`${shown.join('\n\n')}\n`).toMatchFileSnapshot('diagnostics/faulty.golden');
});

test('each diagnostic has the text of the API server', async () => {
  const upstream = diagnose('faulty.yaml').map((diagnostic) => diagnostic.upstream ?? '');
  await expect(`${upstream.join('\n\n')}\n`).toMatchFileSnapshot('diagnostics/faulty.upstream.golden');
});

test('of a very long line, only the part around the fault is shown', () => {
  const text = `${'a'.repeat(5_000)}fault${'z'.repeat(5_000)}`;
  const span = { source: { name: 'all.json', text }, start: 5_000, end: 5_005 };
  const [head, , line, marks] = renderDiagnostic({ severity: 'error', code: 'x', message: 'wrong', span }).split('\n');

  expect(head).toBe('all.json:1:5001: error: wrong');
  expect(line).toMatch(/^ 1 \| …a{60}faultz{55}…$/);
  expect(marks.indexOf('^^^^^')).toBe(line.indexOf('fault'));
});

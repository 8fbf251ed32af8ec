/** GitLab shows only one of the findings that have the same fingerprint. */
import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { type Judged, REPORTS } from '#authoring/check';

const denied = (name: string, line: number): Judged => ({
  name,
  subject: { object: {}, place: { file: 'jobs.yaml', line } },
  result: 'denied',
  findings: [{ policy: 'p', action: 'Deny', message: 'no', isAboutPods: false }],
});

function fingerprintsOf(results: readonly Judged[]): readonly string[] {
  return JSON.parse(REPORTS.codequality(results, '')).map(({ fingerprint }) => fingerprint);
}

it('equal findings in one file get different fingerprints, whatever their lines', () => {
  const atLines = (...lines: number[]) => fingerprintsOf(lines.map((line) => denied('Job migrate-*', line)));

  expect(new Set(atLines(1, 20, 40)).size).toBe(3);
  expect(atLines(5, 5, 60)).toEqual(atLines(1, 20, 40));
});

it('a unique finding, and the first of equal ones, have the fingerprints of earlier releases', () => {
  const released = (name: string) => createHash('sha256').update(`jobs.yaml\n${name}: p: no`).digest('hex');
  const [first, , unique] = fingerprintsOf([denied('Job a', 1), denied('Job a', 20), denied('Job b', 40)]);

  expect({ first, unique }).toEqual({ first: released('Job a'), unique: released('Job b') });
});

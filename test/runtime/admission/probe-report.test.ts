import { expect, it } from 'vitest';
import {
  parseProbeReport,
  parseRegistryReports,
  probeWarnings,
  registryWarnings,
} from '#runtime/admission/probe-report.ts';

const REPORT = { cluster: 'prod', routing: 'abc', revision: 3, digest: 'sha256-a' };
const asKubectlPrints = (warnings) => warnings.map((warning) => `Warning: ${warning}\n`).join('');

it.each([
  { name: 'only what is required', report: REPORT },
  {
    name: 'each field',
    report: { ...REPORT, facts: 'f', old: true, store: 's', reserve: 2, format: 10, attestors: true },
  },
])('a command reads a report with $name', ({ report }) => {
  expect(parseProbeReport(asKubectlPrints(probeWarnings(report)))).toStrictEqual(report);
});

it.each(Object.keys(REPORT))('warnings without the %s are no report', (field) => {
  const { [field]: _, ...rest } = REPORT;
  expect(parseProbeReport(asKubectlPrints(probeWarnings(rest)))).toBeUndefined();
});

it('a long failure of several lines fits into one warning', () => {
  expect(probeWarnings({ store: `a\n${'b'.repeat(2_000)}` })).toEqual([`postern probe: store=a ${'b'.repeat(998)}`]);
});

it('a command reads which registries the function reaches', () => {
  const reports = [
    { host: 'a.example.com', isReached: true, message: 'is reached' },
    { host: 'b.example.com', isReached: false, message: 'timed out' },
  ];
  expect(parseRegistryReports(asKubectlPrints(registryWarnings(reports)))).toEqual(reports);
});

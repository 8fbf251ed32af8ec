import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { EXACT_VERSIONS } from '#engine/kubernetes';
import { loadCases, runCase } from '../../conformance/admission.ts';
import { readCases } from '../../conformance/read-cases.ts';

describe.each(EXACT_VERSIONS)('in Kubernetes %s', (version) => {
  const cases = [
    'traps.jsonl',
    'text-lists.jsonl',
    'versions.jsonl',
    'go-types.jsonl',
    // These are recorded from 1.36 and 1.38 only.
    ...(version === '1.37' ? [] : ['changes-1.38.jsonl']),
    'changed-identity.jsonl',
    'subresources.jsonl',
  ].flatMap((name) =>
    readCases(fileURLToPath(new URL(`../../vectors/admission/${name}`, import.meta.url)), loadCases, version),
  );
  test.each(cases.map((one) => [one.id, one] as const))('vector %s has the decision of the API server', (_id, one) => {
    expect(runCase(one, version)).toEqual([]);
  });
});

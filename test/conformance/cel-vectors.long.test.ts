/** Expressions with the outcomes of the API servers. */
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { EXACT_VERSIONS } from '#engine/kubernetes';
import { outsideVectors, WITHOUT_VECTORS } from '../support/outside-vectors.ts';
import { loadCases, runCase } from './cel.ts';
import { readCases } from './read-cases.ts';

const pathOf = (file: string): string => fileURLToPath(new URL(file, import.meta.url));

describe.each(EXACT_VERSIONS)('in Kubernetes %s, an expression has the outcome of the API server', (version) => {
  // The changes of 1.38 are recorded from 1.36 and 1.38 only.
  const changes = version === '1.37' ? [] : ['changes-1.38.jsonl'];
  const cases = ['own.jsonl', 'versions.jsonl', 'optionals.jsonl', ...changes].flatMap((name) =>
    readCases(pathOf(`../vectors/cel/${name}`), loadCases, version),
  );
  test.each(cases)('$id $expr', (one) => {
    expect(runCase(one, version)).toEqual([]);
  });

  test('but a loop variable hides `authorizer.requestResource` as in 1.37 (docs/reference/cel.md)', () => {
    const expr = "[{'requestResource': 1}].all(authorizer, authorizer.requestResource == 1)";
    const outcome = { stage: 'eval', type: 'bool', value: { bool: true }, cost: 7 };
    const [one] = loadCases(JSON.stringify({ id: 'hidden', expr, expect: outcome }));
    expect(runCase(one, version)).toEqual([]);
  });

  /** These expressions come from other projects, so they are not part of this one. */
  describe.each(['policies.jsonl.gz', 'spec.jsonl.gz'])('%s', (name) => {
    const path = outsideVectors(`cel/${name}`);
    test.skipIf(!path)(`every expression of the file (${WITHOUT_VECTORS})`, () => {
      const outside = readCases(path, loadCases, version);
      expect(outside).not.toHaveLength(0);

      const failing = outside.flatMap((one) =>
        runCase(one, version).map((difference) => ({ id: one.id, ...difference })),
      );
      expect(failing).toEqual([]);
    });
  });
});

/**
 * Real API servers give the same verdict, message, patch, warnings and audit annotations with a prefilter and without, and no filter
 * fails. `POSTERN_PREFILTER_VECTORS=<folder of vectors>` runs the long form, with the published policies in that folder.
 */
import { isDeepStrictEqual } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DEFAULT_VERSION } from '#engine/kubernetes';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { programsOf, SHORT_FORM } from '../harness/releases.ts';
import { NAMES } from '../kyverno/policies.ts';
import * as cases from './cases.ts';
import { compareFiltered, startJudge } from './compare.ts';

const VECTORS = process.env['POSTERN_PREFILTER_VECTORS'];
const hasOld = Boolean(await programsOf(SHORT_FORM));

describe.for([SHORT_FORM, DEFAULT_VERSION])('in %s', { timeout: VECTORS ? 3_600_000 : 900_000 }, (version) => {
  const test = it.skipIf(version === SHORT_FORM && !hasOld);
  /** In the short form, the versions take different cases. */
  const some = (all, step) => all.filter((_, index) => VECTORS || index % step === Number(version === SHORT_FORM));
  const SETS = {
    traps: () => some(cases.vectorCases('test/vectors/admission/traps.jsonl'), 6),
    'other versions': cases.versionCases,
    'shipped policies': () => some(cases.shippedCases(), 6),
    'imported policies': () => cases.importedCases(some(NAMES, 6)),
    'random policies': () => some(cases.randomCases(VECTORS ? 150 : 30), 2),
    ...(VECTORS && {
      'the corpus': () => cases.vectorCases(`${VECTORS}/admission/corpus.jsonl.gz`),
      'imported libraries': () => cases.libraryCases(`${VECTORS}/import/open.jsonl.gz`),
    }),
    'Pod Security': () => cases.podSecurityCases(VECTORS ? 1 : 97),
  };
  let judge: Awaited<ReturnType<typeof startJudge>>;
  beforeAll(async () => {
    if (version !== SHORT_FORM || hasOld) judge = await startJudge(version);
  });
  afterAll(() => judge?.stop());

  async function compared(name, all) {
    const { rows, failed } = await compareFiltered(judge, all);
    const reviewed = rows.filter(({ plain }) => plain.reviews.length > 0);
    const compliant = reviewed.filter(({ plain, isFiltered }) => isFiltered && !hasEffect(plain));
    const needless = compliant.filter(({ filtered }) => filtered.reviews.length > 0);
    const differences = rows.filter(({ plain, filtered }) => !isDeepStrictEqual(plain.result, filtered.result));
    console.log(
      `${version}, ${name}: ${new Set(reviewed.map(({ id }) => id)).size} sets of policies reviewed ${reviewed.length} of ${rows.length} requests;`,
      `${differences.length} differences, ${failed} failed filters; calls for ${needless.length} of ${compliant.length} compliant ones`,
      [...new Set(needless.map(({ id }) => id))].join(', '),
    );
    const shown = differences.map(({ id, call, plain, filtered }) =>
      [id, call, plain.result, filtered.result].map((part) => JSON.stringify(part).slice(0, 2_000)),
    );
    expect(shown, shown.slice(0, 3).flat().join('\n')).toEqual([]);
    expect(failed).toBe(0);
    expect(reviewed.filter(({ plain }) => hasEffect(plain))).not.toHaveLength(0);
    expect(reviewed.filter(({ filtered }) => filtered.reviews.length === 0)).not.toHaveLength(0);
    return rows;
  }

  test('no size of object gets around a denial', async () => {
    const rows = await compared('sizes', some(cases.sizeCases(VECTORS ? 2 : 12), 2));
    const bad = rows.filter(({ call }) => call.body.includes('"name":"bad"'));
    expect(bad).toHaveLength(rows.length / 2);
    expect(
      bad.filter(({ filtered }) => !filtered.result.isDenied).map(({ id, call }) => [id, call.body.length]),
    ).toEqual([]);
  });

  test('a compliant object at the size test is admitted without a call, and a larger one by the function', async () => {
    const all = some(cases.boundaryCases(version), 2);
    const { rows, failed } = await compareFiltered(judge, all);
    expect(failed).toBe(0);
    expect(rows.map(({ id, filtered }) => [id, filtered.result.status, filtered.reviews.length])).toEqual(
      all.flatMap(({ id }) => [0, 1].map((calls) => [id, 201, calls])),
    );
  });

  // What the old version has of its own, the sizes and these two sets show.
  const isWhole = RUNS_ALL || VECTORS || version !== SHORT_FORM;
  test.for(isWhole ? Object.keys(SETS) : ['other versions', 'shipped policies'])('%s', (name) =>
    compared(name, SETS[name]()),
  );
});

function hasEffect({ reviews, result }) {
  return (
    result.isDenied ||
    result.annotations.length > 0 ||
    reviews.some(({ operations, warnings }) => operations || warnings)
  );
}

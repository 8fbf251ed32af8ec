/**
 * Policies have the same effect in the API server and in postern behind the generated webhook configurations. With another `SEED` in
 * the environment, other policies are compared on other objects. `POSTERN_TEST_ALL=1` compares more of the published policies, on more objects.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, inject, it, onTestFinished } from 'vitest';
import { DEFAULT_VERSION, minorOf } from '#engine/kubernetes';
import { WITHOUT_VECTORS } from '../../support/outside-vectors.ts';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { programsOf, SHORT_FORM, startVersion } from '../harness/releases.ts';
import { compareNative, runsOn } from './compare-native.ts';
import { EXPLAINED, explanationOf } from './explained.ts';
import { defaultsCase, publishedCases, shippedCases } from './policy-cases.ts';

const chosen = inject('kubernetes');
const RUNS = [
  { version: chosen ?? DEFAULT_VERSION, objects: RUNS_ALL ? 20 : 6, hasPublished: true },
  ...(chosen === undefined ? [{ version: SHORT_FORM, objects: 4, hasPublished: false }] : []),
];

const SEED = Number(process.env['SEED'] ?? 1);
/** How many of each ten published policies take part. The API server matches each request against all, so the time grows faster than this. */
const PUBLISHED_OF_TEN = RUNS_ALL ? 7 : 1;
/** Of the published policies that a version can run, at least this share is compared. */
const FEWEST_PUBLISHED = 0.88;
/** Policies for connections: these have no labels, and each policy sees only objects with its label. */
const FOR_CONNECTIONS = ['pod-exec'];

it.each(Object.keys(EXPLAINED))('docs/reference/cel.md has the passage %s', (passage) => {
  expect(readFileSync(new URL('../../../docs/reference/cel.md', import.meta.url), 'utf8')).toContain(passage);
});

const PUBLISHED = publishedCases();

/** For each run that had published policies: the share of them that could be compared. */
const publishedShares = [];

const TITLE = 'in $version, clients get the same responses, and the same objects are stored';

describe('beside native policies', { shuffle: false }, () => {
  it.for(RUNS)(TITLE, compareRun);

  it(`most published policies have taken part (${WITHOUT_VECTORS})`, ({ skip }) => {
    skip(PUBLISHED.length === 0 || !RUNS.some(({ version, hasPublished }) => hasPublished && minorOf(version) >= 30));
    expect(publishedShares).not.toHaveLength(0);
    expect(Math.min(...publishedShares)).toBeGreaterThanOrEqual(FEWEST_PUBLISHED);
  });
});

async function compareRun({ version, objects, hasPublished }, { skip }) {
  skip(minorOf(version) < 30, 'the API server has no policies of its own');
  skip(!(await programsOf(version)), 'needs micromamba');
  const cluster = await startVersion(version);
  onTestFinished(() => cluster.stop());
  const shipped = [...shippedCases(), defaultsCase()].filter(
    (one) => !FOR_CONNECTIONS.includes(one.id) && runsOn(version, one),
  );
  const published = (hasPublished ? PUBLISHED : []).filter(
    (one, index) => (index + SEED) % 10 < PUBLISHED_OF_TEN && runsOn(version, one),
  );
  const { compared, leftOut, misjudged, requests, differences, log } = await compareNative(
    cluster,
    [...shipped, ...published],
    objects,
    SEED,
  );
  const reviews = log.filter((record) => record.event === 'review');
  const denied = reviews.filter(({ allowed }) => allowed === false);
  const patched = reviews.filter(({ operations }) => operations !== undefined);
  const lines = [
    `left out, because they are for connections: ${FOR_CONNECTIONS.join(', ')}`,
    `left out, because the API server refuses them or most of their objects: ${leftOut.join(', ') || 'none'}`,
    ...Object.keys(EXPLAINED).map((passage) => {
      const count = differences.filter((one) => explanationOf(one) === passage).length;
      return `different, as docs/reference/cel.md says under "${passage}": ${count}`;
    }),
    `postern denied ${denied.length} of ${reviews.length} reviews, and changed the object of ${patched.length}`,
    `compared: ${compared.length} policies, ${compared.length * objects} objects, ${requests} requests`,
  ];
  console.log(lines.join('\n'));

  expect(differences.filter((one) => explanationOf(one) === undefined)).toEqual([]);
  expect(misjudged).toEqual([]);
  expect(reviews.filter(({ code }) => code !== undefined)).toEqual([]);
  expect(log.filter(({ event }) => event === 'error')).toEqual([]);
  expect(compared).toEqual(expect.arrayContaining(shipped.map(({ id }) => id)));
  if (published.length > 0) publishedShares.push((compared.length - shipped.length) / published.length);
}

import { expect, it, onTestFinished } from 'vitest';
import { createPool } from '#runtime/serve/node';
import { overloadDetector } from '#runtime/serve/node/overload.ts';
import { compareShadow } from '#runtime/serve/steps/shadow.ts';
import { build, exception, object, policy, requestOf } from '../support/fixtures/manifests.ts';
import { review } from '../support/fixtures/served.ts';

it.each([
  ['many reviews for long', 200, 10, 0, true],
  ['a few slow reviews', 5, 1_000, 0, false],
  ['many fast reviews', 200, 1, 0, false],
  ['many reviews with pauses', 200, 10, 0.1, false],
])('overload: %s', (_, length, work, pause, expected) => {
  let times = { idle: 0, active: 0 };
  const isOverloaded = overloadDetector(() => times);
  const next = (idle) => {
    times = { idle: times.idle + idle, active: times.active + work };
    return isOverloaded();
  };
  expect(Array.from({ length }, () => next(pause)).at(-1)).toBe(expected);
  expect(next(1)).toBe(false);
});

const WARN = { binding: { validationActions: ['Warn'] } };

/** `overloads` says for each review whether the server is overloaded. */
async function poolOf(...overloads) {
  const thread = new URL('../../dist/node/thread.mjs', import.meta.url);
  const pool = createPool({ thread, threads: 1, isOverloaded: () => overloads.shift() });
  onTestFinished(pool.close);
  const { digest, bytes } = (
    await build([
      policy('a', 'false', WARN),
      policy('b', 'false'),
      exception('b', { policies: ['b'], namespaces: ['shop'], expires: '2999-01-01' }),
      policy('c'),
      policy('d', 'false', WARN),
    ])
  ).bundle;
  await pool.loadBundle(digest, bytes);
  const task = (name) => {
    const text = review(requestOf(object('ConfigMap', name, 'shop')));
    return { cluster: 'prod', phase: 'validate', text, digest, budgetMs: 25_000 };
  };
  return { pool, task, digest };
}

const policiesOf = ({ subject }) => [...new Set(subject.decisions.map(({ policy }) => policy))].sort().join('');
const statusOf = ({ body }) => JSON.parse(body).response.status;

it('in an overload a denial is the same, and ends the review', async () => {
  const { pool, task } = await poolOf(true, false);
  const [short, whole] = [await pool.decide(task('bad')), await pool.decide(task('bad'))];
  expect([short, whole].map(policiesOf)).toEqual(['bc', 'abcd']);
  expect([short.isOverloaded, whole.isOverloaded]).toEqual([true, undefined]);
  expect(statusOf(short)).toEqual({ ...statusOf(whole), code: 422 });
});

it('in an overload an admitted request gets all its warnings', async () => {
  const { pool, task } = await poolOf(true);
  const answered = await pool.decide(task('good'));
  expect([answered.subject.allowed, policiesOf(answered)]).toEqual([true, 'abd']);
});

it.each([
  [true, false],
  [false, true],
])('the shadow reports nothing during an overload: %s, %s', async (...overloads) => {
  const { pool, task, digest } = await poolOf(...overloads);
  expect(await compareShadow(pool, task('bad'), digest, await pool.decide(task('bad')))).toBeUndefined();
});

it('a warning that uses up the work of a review has the same effect in an overload', async () => {
  const { pool, task } = await poolOf(true, false);
  const costly = Array.from({ length: 12 }, (_, index) =>
    policy(`a${index}`, "object.data.a.replace('A', 'BB') != ''", WARN),
  );
  const { digest, bytes } = (await build([...costly, policy('z')])).bundle;
  await pool.loadBundle(digest, bytes);
  const text = review(requestOf(object('ConfigMap', 'good', 'shop', { data: { a: 'A'.repeat(900_000) } })));
  for (const _ of [true, false]) expect(statusOf(await pool.decide({ ...task('good'), text, digest }))?.code).toBe(413);
});

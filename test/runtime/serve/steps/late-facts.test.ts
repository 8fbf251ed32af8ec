import { expect, it } from 'vitest';
import { UNREADABLE_FACTS_PREFIX } from '#runtime/serve/clusters/read-facts.ts';
import { withLateFactsWarning } from '#runtime/serve/steps/late-facts.ts';

const [ARRIVED, NOW] = [100_000, 101_000];
const ADMISSION = { kind: 'allowed', body: '{"response":{}}', snapshotUse: {} };
const LATE = { seenInStoreAt: ARRIVED - 9_000 };
const NOT_READ = 'because the function could not read a newer snapshot from the store';

const warn = (facts, answer) =>
  withLateFactsWarning({ task: { facts }, answer: { ...ADMISSION, ...answer } }, ARRIVED, NOW);

it.each([
  { name: 'a read 1.5 seconds before it', facts: { seenInStoreAt: ARRIVED - 1_500 } },
  {
    name: 'an earlier read',
    facts: { seenInStoreAt: ARRIVED - 1_501 },
    says: `by up to 3 seconds, ${NOT_READ}: no answer in time`,
  },
  { name: 'a clock that is a little behind', facts: { seenInStoreAt: NOW + 1_500 } },
  { name: 'a clock that was set back', facts: { seenInStoreAt: NOW + 1_501 }, says: `out of date, ${NOT_READ}` },
  { name: 'facts from a file', facts: {} },
  { name: 'no use of the snapshot', facts: LATE, answer: { snapshotUse: undefined } },
  { name: 'an evicted snapshot', facts: LATE, answer: { snapshotUse: { isEvicted: true } } },
  { name: 'a source that lags', facts: undefined, answer: { snapshotUse: { lag: 'RBAC lags' } }, says: 'RBAC lags' },
  { name: 'a refused snapshot', facts: { ...LATE, refused: {} }, says: 'a snapshot with an earlier date' },
  { name: 'that and a failed read', facts: { ...LATE, refused: {}, failure: 'down' }, says: `${NOT_READ}: down` },
])('a review is warned of late facts only if they can be: $name', ({ facts, answer, says }) => {
  expect(JSON.parse(warn(facts, answer).body).response.warnings).toEqual(says && [expect.stringContaining(says)]);
});

it("the user learns what has failed, on one line and without the provider's own words", () => {
  const { body } = warn({ ...LATE, failure: `${UNREADABLE_FACTS_PREFIX}no\npermission; arn:aws:iam::1:role/a` });
  expect(JSON.parse(body).response.warnings).toEqual([
    `postern: the facts may be out of date by up to 10 seconds, ${NOT_READ}: no permission`,
  ]);
});

it.each([
  { subject: {}, warnings: 1 },
  { subject: { warnings: 2 }, warnings: 3 },
])('the log counts that warning, and has its text: $warnings', ({ subject, warnings }) => {
  expect(warn({}, { subject, snapshotUse: { lag: 'lags' } }).subject).toEqual({ warnings, lateFacts: 'lags' });
});

it('an error, which can have no warning, has the text in its message', () => {
  const answer = { kind: 'undecided', rejection: { message: 'why' }, snapshotUse: { lag: 'lags' } };
  expect(warn({}, answer).rejection.message).toBe('why; lags');
});

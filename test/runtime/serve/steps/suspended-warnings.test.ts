import { expect, it } from 'vitest';
import { withSuspendedWarnings } from '#runtime/serve/steps/suspended-warnings.ts';

const ENFORCED = { kind: 'allowed', body: '{"response":{"allowed":true}}', findings: { decisions: [] } };
const suspensionsOf = (...policies) => policies.map((policy) => ({ policy, until: 'noon' }));
const objecting = (...decisions) => ({
  kind: 'denied',
  findings: {
    decisions: decisions.map((more) => ({ policy: 'p', binding: 'b', action: 'Deny', message: 'no', ...more })),
  },
});

/** Adds to `answer` what the suspended policy `p` says by itself, which is `suspended`. */
async function withSuspended(suspended, { answer = ENFORCED, task = {}, deadline = 10_000 } = {}) {
  const logs = [];
  const decide = async () => (suspended instanceof Error ? Promise.reject(suspended) : suspended);
  const instance = { decider: { decide }, log: (record) => logs.push(record.event), now: () => 0 };
  const wholeTask = { phase: 'validate', suspensions: suspensionsOf('p'), ...task };
  return { logs, result: await withSuspendedWarnings(instance, wholeTask, answer, deadline) };
}

const WARNING = "Validation failed for ValidatingAdmissionPolicy 'p' with binding 'b': (suspended until noon) no";
const UNDECIDED = "ValidatingAdmissionPolicy 'p': (suspended until noon) why";
const excepted = (text) => ({
  action: 'Warn',
  message: `${text} (allowed by exception 'e' until 2027-06-01T00:00:00Z)`,
});

it.each([
  { name: 'denies', suspended: objecting({}), warnings: [WARNING] },
  {
    name: 'fails in several lines',
    suspended: objecting({ action: 'Error', message: 'no\n\nway' }),
    warnings: [`${WARNING} way`],
  },
  { name: 'audits', suspended: objecting({ action: 'Audit' }) },
  { name: 'has an ignored error', suspended: objecting({ action: 'Error', ignored: true }) },
  {
    name: 'is undecided',
    suspended: { ...objecting(), kind: 'undecided', rejection: { message: 'why' } },
    warnings: [UNDECIDED],
  },
  {
    name: 'is decided in part',
    suspended: { ...objecting(), kind: 'partial', undecided: 'why' },
    warnings: [UNDECIDED],
  },
  { name: 'has not seen the request', suspended: { kind: 'error', rejection: { message: 'overload' } } },
  {
    name: 'has many excepted violations',
    suspended: objecting(excepted('1'), excepted('2'), {}, excepted('3')),
    warnings: [WARNING, "3 violations are allowed by exception 'e'"],
  },
])('a suspended policy that $name blocks nothing, and warns with $warnings', async ({ suspended, warnings }) => {
  const { result, logs } = await withSuspended(suspended);
  expect(JSON.parse(result.body).response).toEqual({ allowed: true, warnings });
  expect(logs).toEqual([]);
});

it('a fault while it runs goes to the log, and leaves the verdict alone', async () => {
  expect(await withSuspended(new Error('a bug'))).toEqual({ result: ENFORCED, logs: ['error'] });
});

it.each([
  { name: 'a mutating call', task: { phase: 'mutate' } },
  { name: 'a probe', task: { probe: {} } },
  { name: 'an error', answer: { ...ENFORCED, kind: 'undecided' } },
  { name: 'a review that was not read', answer: { ...ENFORCED, findings: undefined } },
  { name: 'a review without time left', deadline: 0 },
])('$name gets no such warning', async ({ answer = ENFORCED, ...row }) => {
  expect((await withSuspended(objecting({}), { answer, ...row })).result).toBe(answer);
});

const softened = (action) => expect.objectContaining({ action, message: '(suspended until noon) no' });

it.each([
  { name: 'nothing', suspended: objecting(), before: {}, matched: ['a'], subject: {} },
  {
    name: 'its first findings',
    suspended: { ...objecting({}, { action: 'Audit' }), matched: ['p'], subject: { workload: 'Job/a' } },
    before: {},
    matched: ['a', 'p'],
    subject: { workload: 'Job/a', warnings: 1, decisions: [softened('Warn'), softened('Audit')] },
  },
  {
    name: 'further findings',
    suspended: objecting({}),
    before: { warnings: 2, decisions: ['earlier'] },
    matched: ['a'],
    subject: { warnings: 3, decisions: ['earlier', softened('Warn')] },
  },
])('the log and the records get $name from a suspended policy', async ({ suspended, before, matched, subject }) => {
  const { result } = await withSuspended(suspended, { answer: { ...ENFORCED, matched: ['a'], subject: before } });
  expect({ matched: result.matched, subject: result.subject }).toStrictEqual({ matched, subject });
});

it.each([
  {
    name: 'a slow one leaves time for the others',
    leftMs: 10_000,
    takes: { a: 500 },
    budgets: { a: 500, b: 500, c: 750, d: 1_500 },
  },
  {
    name: 'they get half of the time that is left',
    leftMs: 800,
    takes: {},
    budgets: { a: 100, b: 400 / 3, c: 200, d: 400 },
  },
  { name: 'none begins when the time is over', leftMs: 10_000, takes: { a: 2_000 }, budgets: { a: 500 } },
])('suspended policies run one at a time: $name', async ({ leftMs, takes, budgets }) => {
  let time = 5_000;
  const given = {};
  async function decide({ onlyPolicy, budgetMs }) {
    given[onlyPolicy] = budgetMs;
    await undefined;
    time += takes[onlyPolicy] ?? 0;
    return {};
  }

  const task = { phase: 'validate', suspensions: suspensionsOf('a', 'b', 'c', 'd') };
  await withSuspendedWarnings({ decider: { decide }, now: () => time }, task, ENFORCED, time + leftMs);
  expect(given).toEqual(budgets);
});

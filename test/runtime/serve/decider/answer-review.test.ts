import { describe, expect, it } from 'vitest';
import { warningText } from '#engine/policy';
import { answerReview } from '#runtime/serve/decider/answer-review.ts';
import { outcome, review } from '../../../support/fixtures/served.ts';

/** Answers a review for which the engine gives `result`, and adds the decoded response. */
async function answerWith(result, input = {}) {
  const answer = await answerReview({ engine: { admit: () => result }, phase: 'validate', text: review(), ...input });
  return { ...answer, response: answer.body && JSON.parse(answer.body).response };
}

const STATUS = { code: 422, message: 'no', details: { causes: [{ message: 'no' }] } };
const deny = (binding) => ({ policy: 'p', binding, action: 'Deny', message: 'no' });
const DENIAL = outcome({ allowed: false, status: STATUS }, { decisions: [deny('b')] });
const undecided = (more) => ({ kind: 'undecided', message: 'why', partial: outcome({ rawWarnings: ['w'] }), ...more });

it.each([
  { name: 'an admission', result: outcome(), kind: 'allowed', response: { allowed: true } },
  { name: 'a denial', result: DENIAL, kind: 'denied', response: { allowed: false, code: 422 } },
  { name: 'an outage', result: undecided(), kind: 'undecided' },
  {
    name: 'an outage, failing open',
    result: undecided(),
    failsOpen: true,
    kind: 'partial',
    response: { allowed: true, warnings: ['postern: why', 'w'] },
  },
  {
    name: 'no result at all, failing open',
    result: undecided({ partial: undefined }),
    failsOpen: true,
    kind: 'undecided',
  },
  {
    name: 'too much work',
    result: undecided({ cause: 'excessive' }),
    failsOpen: true,
    kind: 'refused',
    response: { allowed: false, code: 413 },
  },
  {
    name: 'an untrusted source',
    result: undecided({ cause: 'untrusted' }),
    failsOpen: true,
    kind: 'refused',
    response: { allowed: false, code: 403 },
  },
  {
    name: 'a lack that a user can cause',
    result: undecided({ cause: 'caused-by-user' }),
    failsOpen: true,
    kind: 'refused',
    response: { allowed: false, code: 403, warnings: ['w'] },
  },
  {
    name: 'such a lack without other results',
    result: undecided({ cause: 'caused-by-user', partial: undefined }),
    kind: 'refused',
    response: { allowed: false, code: 403 },
  },
  { name: 'a body that is no review', text: review({ operation: 'PATCH' }), kind: 'error' },
  {
    name: 'a body that nests too deeply',
    text: review().replace('[]', `${'['.repeat(2_000)}1.5${']'.repeat(2_000)}`),
    kind: 'refused',
    response: { allowed: false, code: 413 },
  },
])('only an outage is left to the fail mode: $name is $kind', async ({ name: _, result, kind, response, ...input }) => {
  const answer = await answerWith(result, input);
  const { allowed, status, warnings } = answer.response ?? {};

  expect(answer.kind).toBe(kind);
  expect({ allowed, code: status?.code, warnings }).toEqual(response ?? {});
});

const skipped = (length) => Array.from({ length }, () => ({ policy: 'p', cause: { message: 'x' } }));
const NAMED = "policy 'p' was not decided: x";

it.each([
  { name: 'no binding', skipped: [], message: 'why' },
  {
    name: 'a binding',
    skipped: [{ ...skipped(1)[0], binding: 'b' }],
    message: "policy 'p' with binding 'b' was not decided: x",
  },
  { name: 'five policies', skipped: skipped(5), message: Array(5).fill(NAMED).join('; ') },
  {
    name: 'seven policies',
    skipped: skipped(7),
    message: `${Array(5).fill(NAMED).join('; ')}; 2 more were not decided`,
  },
])('an error names what was not decided: $name', async ({ skipped, message }) => {
  expect((await answerWith(undecided({ skipped }))).rejection).toMatchObject({ code: 500, message });
});

describe('with live facts, an undecided repair of their permissions', () => {
  const clusterRole = (name) =>
    review({ name, namespace: '', resource: { group: 'rbac.authorization.k8s.io', resource: 'clusterroles' } });

  it.each([
    { name: 'passes', kind: 'allowed' },
    { name: 'is left to a webhook that fails open', failsOpen: true, kind: 'partial' },
    { name: 'is not that of another role', text: clusterRole('other'), kind: 'undecided' },
    { name: 'needs live facts', routings: undefined, kind: 'undecided' },
  ])('$name', async ({ name: _, kind, ...input }) => {
    expect((await answerWith(undecided(), { text: clusterRole('postern-facts'), routings: [], ...input })).kind).toBe(
      kind,
    );
  });
});

it.each([
  { name: 'a denial by a validation', result: DENIAL, phase: 'validate', message: 'no (ask ops)' },
  { name: 'a denial by a mutation', result: DENIAL, phase: 'mutate', message: 'no' },
])('$name reads "$message"', async ({ result, phase, message }) => {
  const denialContext = () => ({ helpOf: () => ({ contact: 'ops' }) });
  expect((await answerWith(result, { phase, denialContext })).response.status.message).toBe(message);
});

it('an admission sums up its excepted violations', async () => {
  const noted = (text) => `${text} (allowed by exception 'e' until 2027-06-01T00:00:00Z)`;
  const decisions = ['1', '2', '3'].map((text) => ({ ...deny('b'), action: 'Warn', message: noted(text) }));
  const rawWarnings = decisions.map(({ message }) => warningText('p', 'b', message));

  const { response } = await answerWith(outcome({ rawWarnings }, { decisions }));
  expect(response.warnings).toEqual(["3 violations are allowed by exception 'e'"]);
});

it.each([
  { listsMatches: true, matched: ['ran', 'patched'], username: 'jane' },
  { listsMatches: false, matched: undefined, username: 'jane' },
])('the policies that have matched are listed on request: $listsMatches', async ({ listsMatches, ...expected }) => {
  const records = [
    { policy: 'skipped', field: 'spec.matchConditions[0].expression' },
    { policy: 'ran', field: 'spec.matchConditions[0].expression' },
    { policy: 'ran', field: 'spec.validations[0].expression' },
    { policy: 'ran', field: 'spec.validations[1].expression' },
    { policy: 'patched' },
  ];
  const bySnapshot = async () => ({ result: { kind: 'decided', outcome: outcome({}, { records }) } });

  for (const input of [{ listsMatches }, { listsMatches, bySnapshot }]) {
    const { matched, username } = await answerWith(outcome({}, { records }), input);
    expect({ matched, username }).toEqual(expected);
  }
});

it.each([
  { name: 'no pair', pair: undefined, failsOpen: true, logged: 1 },
  { name: 'the closed call of a pair', logged: 1 },
  { name: 'its open call', failsOpen: true, logged: 0 },
  { name: 'the open call of a pair for other policies', failsOpen: true, fingerprint: () => 'other', logged: 1 },
])('a denial is logged once, and always sent: $name', async ({ name: _, logged, ...input }) => {
  const answer = await answerWith(DENIAL, { pair: { fingerprint: 'f', open: [] }, fingerprint: () => 'f', ...input });
  expect(answer.findings.decisions).toHaveLength(logged);
  expect(answer.response.allowed).toBe(false);
});

it.each([{ snapshot: 'etag' }, {}])('the log names the snapshot only if the decision has read it: %j', async (read) => {
  const bySnapshot = async () => ({ result: { kind: 'decided', outcome: outcome() }, ...read });
  const { subject } = await answerWith(undefined, { bySnapshot });
  expect(Object.entries(subject).filter(([key]) => key === 'snapshot')).toEqual(Object.entries(read));
});

it.each([
  { name: 'no patch', patch: [], annotation: undefined },
  { name: 'a patch', patch: [{ op: 'add', path: '/a', value: 1 }], annotation: '[{"policy":"m","paths":["/a"]}]' },
])("the API server's audit log learns which policy has patched: $name", async ({ patch, annotation }) => {
  const { response } = await answerWith(outcome({}, { patch, changes: [{ policy: 'm' }] }), { phase: 'mutate' });
  expect(response.auditAnnotations?.patches).toBe(annotation);
});

/** What a denied user reads: the API server's message, the other reasons, and where to get help. */
import { expect, it } from 'vitest';
import { withDefaultHelp } from '#compiler/compile';
import { nativeFiles } from '#compiler/native';
import { loadPolicies } from '#engine/policy';
import { filterWarnings } from '#engine/policy/validating/warnings.ts';
import { unbounded } from '#engine/values';
import { changesBetween, changeText } from '#fleet/operations/rollout/changes.ts';
import { loadEngine } from '#runtime/admission';
import { bundleFormatOf } from '#runtime/bundle';
import { answerReview } from '#runtime/serve/decider/answer-review.ts';
import { enginesOf } from '#runtime/serve/decider/engines.ts';
import { createWorld } from '../fleet/operations/world.ts';
import { compilation, compile, exception, object, policy, requestOf } from '../support/fixtures/manifests.ts';
import { decide } from '../support/fixtures/policies.ts';

const request = requestOf(object('ConfigMap', 'a'));
const failing = (name, checks, { spec, ...more } = {}) => {
  const validations = checks.map((check) => ({ expression: `false // check: ${check}`, message: `no ${check}` }));
  return policy(name, '', { ...more, spec: { validations, ...spec } });
};
const HELP = { annotations: { 'postern/help-url': 'https://example.com/a' } };

async function responseOf(compiled, entry = '') {
  const engine = enginesOf(compiled, loadEngine).engineFor({ cluster: 'prod', phase: 'validate', entry }, 0);
  const text = JSON.stringify({ apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', request });
  const { body } = await answerReview({
    engine,
    denialContext: engine.denialContext,
    phase: 'validate',
    text,
    work: unbounded(),
  });
  return JSON.parse(body).response;
}

it("a denial keeps the API server's status, and lists each other reason once", async () => {
  const [second, binding] = failing('b', ['three', 'excepted']);
  const compiled = compile([
    failing('a', ['one', 'two']),
    [second, binding, { ...binding, metadata: { name: 'again' } }],
    failing('warning', ['four'], { binding: { validationActions: ['Warn'] } }),
    policy('ignored', 'object.absent == 1', { spec: { failurePolicy: 'Ignore' } }),
    policy('error', 'object.absent ==\n1'),
    exception('e', { policies: ['b'], checks: ['excepted'], expires: '2099-01-01' }),
  ]);
  const { status, warnings } = await responseOf(compiled);
  expect(status).toEqual(decide(loadPolicies(compiled), 'validate', request).verdict.status);
  expect(filterWarnings(warnings).filter((one) => one.startsWith('Denied'))).toEqual([
    "Denied by 'a': no two [two]",
    "Denied by 'b': no three [three]",
    expect.stringMatching(/^Denied by 'error': .*no such key/),
  ]);
});

it('a denial for the cost limit says what to do', async () => {
  const list = JSON.stringify(Array(100).fill('a'.repeat(200)));
  const compiled = compile([policy('a', `[${list}].all(l, l.all(a, l.all(b, a.contains(b))))`)]);
  const { status, warnings } = await responseOf(compiled);
  expect([status.message, warnings]).toEqual([
    expect.stringMatching(/actual cost limit exceeded$/),
    [expect.stringMatching(/^Denied by 'a': the object is too large to be checked. Split it/)],
  ]);
});

it('the API server cuts none of many long reasons, and the last warning counts the rest', async () => {
  const validations = Array.from({ length: 30 }, (_, at) => ({ expression: 'false', message: `${at} `.repeat(900) }));
  const { warnings } = await responseOf(compile([policy('a', '', { spec: { validations } })]));
  expect(filterWarnings(warnings)).toEqual(warnings);
  expect([warnings.length, warnings.at(-1)]).toEqual([9, expect.stringMatching(/^Denied by 21 more/)]);
});

it.each([
  ['configmaps', ["Denied by 'a': no one [one]"]],
  ['pods', undefined],
])('beside a webhook that denies %s, the warnings are %j', async (resource, expected) => {
  const other = failing('b', ['two'], { resources: [resource], spec: { failurePolicy: 'Ignore' } });
  expect((await responseOf(compile([failing('a', ['one']), other]), 'fail')).warnings).toEqual(expected);
});

it("help is in the message and its cause, and a policy's own comes before the project's", async () => {
  const compiled = compile([failing('a', ['one', 'two'], HELP), failing('b', ['three'])]);
  const { status, warnings } = await responseOf(
    withDefaultHelp(compiled, { url: 'https://example.com', contact: '#ops' }),
  );
  for (const { message } of [status, ...status.details.causes])
    expect(message).toContain('denied request: no one (ask #ops, see https://example.com/a)');
  expect(warnings).toEqual([
    "Denied by 'a': no two [two]",
    "Denied by 'b': no three [three] (ask #ops, see https://example.com)",
  ]);
});

it.each([
  {},
  { message: 'fixed' },
  { messageExpression: "'made ' // why" },
  { message: 'fixed', messageExpression: "' '" },
])('a native copy has the same help for %j', async (fields) => {
  const compiled = compile([policy('a', '', { ...HELP, spec: { validations: [{ expression: 'false', ...fields }] } })]);
  const native = loadPolicies(compile(nativeFiles(compiled, '1.30').files.a));
  expect(decide(native, 'validate', request).verdict.status).toEqual((await responseOf(compiled)).status);
});

it('only help needs format 6, and a synced cluster shows it', async () => {
  const formats = [{}, HELP].map((more) => bundleFormatOf(withDefaultHelp(compile([failing('a', ['one'], more)]), {})));
  expect(formats).toEqual([1, 6]);
  const world = await createWorld({ prod: {} });
  await world.sync([failing('a', ['one'], HELP)]);
  expect((await world.cluster('prod').create(request.object)).message).toContain('no one (see https://example.com/a)');
});

it.each([
  [{ 'postern/help-url': 'wiki' }, 'must be an address'],
  [{ 'postern/help-contact': 'a\nb' }, 'must be one line'],
])('the compiler refuses %j', (annotations, text) => {
  expect(compilation([failing('a', ['one'], { annotations })]).diagnostics[0].message).toContain(text);
});

it('a plan lists new help, but no change of its policy', () => {
  const [before, after] = [{}, HELP].map((more) => compile([failing('a', ['one'], more)]));
  expect(changesBetween(before, after).map(changeText)).toEqual(['+ Help a']);
});

const exceptingAll = (name, policyName = name) => exception(name, { policies: [policyName], expires: '2099-01-01' });

it('two excepted violations keep their warnings', async () => {
  const { warnings } = await responseOf(compile([failing('a', ['one', 'two']), exceptingAll('a')]));
  expect(warnings).toEqual(
    ['one', 'two'].map((check) => expect.stringContaining(`no ${check} (allowed by exception 'a'`)),
  );
});

it('more excepted violations become one warning after the real reasons, and the audit annotation keeps them', async () => {
  const excepted = [failing('a', ['one', 'two']), failing('b', ['three']), exceptingAll('a'), exceptingAll('b')];
  const { warnings, auditAnnotations } = await responseOf(compile([...excepted, failing('c', ['four', 'five'])]));

  expect(warnings).toEqual(["Denied by 'c': no five [five]", "3 violations are allowed by exception 'a', 'b'"]);
  expect(JSON.stringify(auditAnnotations)).toContain("no one (allowed by exception 'a'");
});

it('a summary of many exceptions is too short to be cut', async () => {
  const names = Array.from({ length: 30 }, (_, index) => `a-long-name-${index}`);
  const { warnings } = await responseOf(compile(names.flatMap((name) => [failing(name, ['one']), exceptingAll(name)])));
  expect(warnings).toEqual([expect.stringMatching(/^(?=.{1,256}$)30 violations .* and \d+ more$/)]);
});

it('one excepted violation is summed up too if a cut would remove its note', async () => {
  const spec = { validations: [{ expression: 'false', message: 'long '.repeat(900) }] };
  const { warnings } = await responseOf(compile([policy('a', '', { spec }), exceptingAll('a')]));
  expect(warnings).toEqual(["1 violation is allowed by exception 'a'"]);
});

it('warnings that only imitate the note of an exception all stay', async () => {
  const note = "(allowed by exception 'e' until 2099-01-01T00:00:00Z)";
  const validations = ['a', 'b', 'c'].map((text) => ({ expression: 'false', message: `${text} ${note}` }));
  const compiled = compile([policy('a', '', { spec: { validations }, binding: { validationActions: ['Warn'] } })]);
  expect((await responseOf(compiled)).warnings).toHaveLength(3);
});

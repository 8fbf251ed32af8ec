/** Exceptions from mutations: what only they have. test/fuzz/excepted-mutations.ts has their scopes. */
import { describe, expect, it } from 'vitest';
import { explainerOf } from '#authoring/simulate';
import { nativeFiles } from '#compiler/native';
import { loadPolicies, NO_FACTS, viewOf } from '#engine/policy';
import { unbounded } from '#engine/values';
import { bundleFormatOf } from '#runtime/bundle';
import {
  compilation,
  compile,
  exception,
  mutation,
  object,
  policy,
  requestOf,
  withParam,
} from '../../../support/fixtures/manifests.ts';
import { decide } from '../../../support/fixtures/policies.ts';

const excepting = (spec) => exception('legacy', { expires: '2099-03-31', ...spec });
const SPARED = excepting({ mutations: ['p'] });
const WEB = object('ConfigMap', 'web');
const viewFor = (manifests) => viewOf(compile(manifests), { now: 0 });
const outcomeOf = (manifests, phase = 'mutate', sent = WEB) =>
  decide(loadPolicies(viewFor(manifests)), phase, requestOf(sent));
const when = (expression) => ({ matchConditions: [{ name: 'c', expression }] });

it.each([
  [{ policies: ['p'] }, { isPatched: true, isAdmitted: true }],
  [{ mutations: ['p'] }, { isPatched: false, isAdmitted: false }],
  [
    { policies: ['p'], mutations: ['p'] },
    { isPatched: false, isAdmitted: true },
  ],
])('with %j, a validation and a mutation of one name give %j, also in the export', (spec, expected) => {
  const view = viewFor([policy('p', 'false'), mutation('p'), excepting(spec)]);
  for (const compiled of [view, compile(Object.values(nativeFiles(view, '1.36').files))]) {
    const [mutated, validated] = ['mutate', 'validate'].map((phase) =>
      decide(loadPolicies(compiled), phase, requestOf(WEB)),
    );
    expect({ isPatched: mutated.patch.length > 0, isAdmitted: validated.verdict.allowed }).toEqual(expected);
  }
});

it.each([
  ['runner-*', 'runner-', true],
  ['*-job-*', 'nightly-job-', true],
  ['runner-*', 'runner', false],
  ['runner-b*', 'runner-', false],
  ['runner-*z', 'runner-', false],
  ['runner-', 'runner-', false],
  [`${'a'.repeat(58)}*`, 'a'.repeat(60), true],
  [`${'a'.repeat(59)}*`, 'a'.repeat(60), false],
])('the name %s covers every name that is generated from %s: %s', (name, generateName, isCovered) => {
  const view = viewFor([mutation('p'), excepting({ mutations: ['p'], objects: [{ kind: 'ConfigMap', name }] })]);
  const request = requestOf(object('ConfigMap', undefined, 'default', { generateName }));
  for (const compiled of [view, compile(Object.values(nativeFiles(view, '1.36').files))])
    expect(decide(loadPolicies(compiled), 'mutate', JSON.parse(JSON.stringify(request))).patch.length === 0).toBe(
      isCovered,
    );
});

describe('errors', () => {
  it.each([
    ['the mutation', mutation('p', 'object.data.missing')],
    ['a match condition', mutation('p', "'x'", { spec: when("object.data.missing == ''") })],
  ])('an exception hides that of %s', (_, failing) => {
    expect([[failing], [failing, SPARED]].map((one) => outcomeOf(one).verdict.allowed)).toEqual([false, true]);
  });

  it('it does not hide a missing param', () => {
    const needing = mutation('p', "'x'", withParam({ name: 'gone', namespace: 'default' }));
    const facts = { ...NO_FACTS, params: { get: () => ({ kind: 'absent' }), has: () => true } };
    const { verdict } = decide(loadPolicies(viewFor([needing, SPARED])), 'mutate', requestOf(WEB), facts);
    expect(verdict.status.message).toContain('no params found');
  });

  it("one in the exception's condition leaves the mutation as it is", () => {
    const faulty = excepting({ mutations: ['p'], ...when("object.data.missing == ''") });
    expect(outcomeOf([mutation('p'), faulty]).patch).toHaveLength(1);
  });
});

describe('what is told', () => {
  it('the outcome has the exception once, also if the policies run twice', () => {
    expect(outcomeOf([mutation('p'), mutation('q'), SPARED])).toMatchObject({
      passes: 2,
      excepted: [{ policy: 'p', binding: 'p', exception: 'legacy', expires: '2099-04-01T00:00:00Z' }],
    });
  });

  it('a policy that does not match has not used it', () => {
    expect(outcomeOf([mutation('p', "'x'", { spec: when('false') }), SPARED]).excepted).toBeUndefined();
  });

  it.each([{}, when('true')])('the story names it, for a policy with %j', (spec) => {
    const explainer = explainerOf(viewFor([mutation('p', "'x'", { spec }), SPARED]));
    const story = explainer.explain(explainer.admit('mutate', requestOf(WEB), NO_FACTS, unbounded()));
    expect(story).toMatchObject([{ reason: { message: 'the exception `legacy` holds until 2099-04-01T00:00:00Z' } }]);
  });
});

describe('the compiler', () => {
  const findings = (spec) =>
    compilation([policy('check'), mutation('patch'), excepting(spec)]).diagnostics.map(
      ({ severity, message, help }) => `${severity}: ${message}; ${help}`,
    );

  it.each([
    [{ checks: ['a'] }, '`checks` cannot go with `mutations`: a mutating policy has no checks'],
    [{ containers: ['a'] }, '`containers` cannot go with `mutations`: a mutating policy patches the whole object'],
    [{ images: ['a'] }, '`images` cannot go with `mutations`: a mutating policy patches the whole object'],
    [{ allow: { sysctls: ['a'] } }, '`allow` cannot go with `mutations`: it lists the values'],
    [{ policies: ['check'], checks: ['a'] }, 'move `mutations` to a second exception without `checks`'],
    [{ mutations: undefined }, 'an exception needs `spec.policies` or `spec.mutations`'],
  ])('refuses %j', (spec, text) => {
    const [first, ...more] = findings({ mutations: ['patch'], ...spec });
    expect([first, more]).toEqual([expect.stringMatching(/^error: /), []]);
    expect(first).toContain(text);
  });

  it.each([
    [{ policies: ['patch'] }, 'it is a MutatingAdmissionPolicy: move the name to `mutations`'],
    [{ mutations: ['check'] }, 'it is a ValidatingAdmissionPolicy: move the name to `policies`'],
    [{ mutations: ['patches'] }, 'not a MutatingAdmissionPolicy of these files; did you mean `patch`?'],
    [
      { mutations: ['patch'], namespaces: ['shop'], objects: [{ kind: 'Service', name: 'a' }] },
      'its policies match no Service',
    ],
  ])('warns of %j', (spec, text) => {
    expect(findings(spec)).toEqual([expect.stringMatching(/^warning: /)]);
    expect(findings(spec)[0]).toContain(text);
  });

  it('gives only such a bundle format 8', () => {
    const formats = [excepting({ policies: ['p'] }), SPARED].map((one) =>
      bundleFormatOf(compile([policy('p'), mutation('p'), one])),
    );
    expect(formats).toEqual([2, 8]);
  });
});

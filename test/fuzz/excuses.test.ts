/**
 * The judges that compare postern with the API server excuse some differences. Each excuse gets its own case here, and
 * then a wrong admission with another cause, which it must not accept. `equal` has its own: differences.test.ts.
 */
import { describe, expect, it } from 'vitest';
import { explanationOf } from '../cluster/admission/explained.ts';
import { outcomeIn } from '../cluster/sharing/compare.ts';
import { phasesApart } from './empty-lists.ts';
import { realDifferences } from './fuzz-admission.ts';
import { isSpared } from './prefilter.ts';

const rulesFor = (resource) => ({ resourceRules: [{ apiGroups: [''], resources: [resource] }] });

describe('beside native policies', () => {
  const policies = [{}, {}, {}];
  const admitted = { status: 201, warnings: [], body: {} };
  const deniedBy = (binding) => ({ status: 403, warnings: [], body: { message: `'a' with binding '${binding}'` } });
  const invalid = (...causes) => ({ status: 422, warnings: [], body: { details: { causes } } });

  it.for([
    ['**Order**', deniedBy('a'), deniedBy('b')],
    ['**Random order**', invalid('a', 'b'), invalid('b', 'a')],
  ])('%s excuses another text, and no admission', ([passage, native, postern]) => {
    expect(explanationOf({ policies, native, postern })).toBe(passage);
    expect(explanationOf({ policies, native, postern: admitted })).toBeUndefined();
    expect(explanationOf({ policies, native, postern: { ...native, status: 201 } })).toBeUndefined();
  });
});

it("of shared webhooks, only a wildcard's own denial of an Event is not compared", () => {
  const members = ['*', 'events'].map((resource) => ({ action: 'Deny', match: rulesFor(resource) }));
  const deniedBy = (index) => ({ status: 422, text: JSON.stringify({ message: `denied request: <${index} v1>` }) });

  expect(outcomeIn(deniedBy(0), { resource: 'events' }, members)).toBeUndefined();
  expect(outcomeIn(deniedBy(1), { resource: 'events' }, members)).toBe('denied');
  expect(outcomeIn(deniedBy(0), { resource: 'pods' }, members)).toBe('denied');
});

it.for([
  ['another order', 'a, b', 'b, a'],
  ["the oracle's own words", 'expected any scalar, got a list', 'expected an integer or a string'],
])('the fuzzer of policies excuses %s in a message, and no admission', ([, expected, actual]) => {
  const message = { field: 'mutate.status', expected, actual };
  const verdict = { field: 'mutate.allowed', expected: false, actual: true };

  expect(realDifferences(expected, [message, verdict])).toEqual([verdict]);
});

describe('an empty list that a mutation wrote', () => {
  const message = { field: 'validate.status', expected: '[]', actual: 'null' };

  function casesFor({ group = 'example.com', expression = 'Object{tags: []}', tags = null, difference = message }) {
    const policies = [
      { kind: 'MutatingAdmissionPolicy', spec: { mutations: [{ applyConfiguration: { expression } }] } },
      { kind: 'ValidatingAdmissionPolicy' },
    ];
    const crds = [{ spec: { group: 'example.com' } }];
    const text = JSON.stringify({ policies, bindings: [], crds, request: { kind: { group }, object: {} } });
    return phasesApart(text, JSON.stringify({ mutate: { object: { tags } } }), [difference]);
  }

  it('has its phases compared apart, with JSON between them', () => {
    expect(casesFor({}).map((text) => JSON.parse(text))).toMatchObject([
      { policies: [{ kind: 'MutatingAdmissionPolicy' }] },
      { policies: [{ kind: 'ValidatingAdmissionPolicy' }], request: { object: { tags: null } } },
    ]);
  });

  it.for([
    ['an admission', { difference: { field: 'validate.allowed', expected: false, actual: true } }],
    ['a built-in kind', { group: 'apps' }],
    ['a mutation without one', { expression: 'Object{tags: ["a"]}' }],
    ['an object without null', { tags: ['a'] }],
  ])('does not excuse %s', ([, change]) => {
    expect(casesFor(change)).toBeUndefined();
  });
});

it('the fuzzer of the prefilter judges a Lease unless a policy has a wildcard', () => {
  const request = { resource: { resource: 'leases' } };
  const policiesFor = (resource) => [{ spec: { matchConstraints: rulesFor(resource) } }];

  expect([isSpared(request, policiesFor('*')), isSpared(request, policiesFor('leases'))]).toEqual([true, false]);
});

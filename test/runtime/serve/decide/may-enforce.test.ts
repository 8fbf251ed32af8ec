import { expect, it } from 'vitest';
import { mayEnforce } from '#runtime/serve/decide/may-enforce.ts';
import { review } from '../../../support/fixtures/served.ts';

const rules = (resources, operations = ['CREATE']) => ({ resourceRules: [{ resources, operations }] });
const PODS = rules(['pods']);
const WARN = { validationActions: ['Warn'] };

it.each([
  { name: 'a Deny binding for Pods', result: true },
  { name: 'a Warn binding', binding: { validationActions: ['Warn', 'Audit'] }, result: false },
  {
    name: 'an Audit binding whose annotation can fail',
    binding: { validationActions: ['Audit'] },
    spec: { auditAnnotations: [{ key: 'owner' }] },
    result: true,
  },
  {
    name: 'a Warn binding that needs its param',
    binding: { validationActions: ['Warn'], paramRef: { parameterNotFoundAction: 'Deny' } },
    result: true,
  },
  { name: 'a Warn binding of a policy with params', binding: WARN, spec: { paramKind: {} }, result: true },
  { name: 'one that ignores failures', binding: WARN, spec: { paramKind: {}, failurePolicy: 'Ignore' }, result: false },
  { name: 'a policy for ConfigMaps', matchConstraints: rules(['configmaps']), result: false },
  { name: 'a policy for deletions', matchConstraints: rules(['pods'], ['DELETE']), result: false },
  { name: 'a policy for everything', matchConstraints: rules(['*/*'], ['*']), result: true },
  { name: 'a policy for a subresource', matchConstraints: rules(['secrets', 'pods/*']), result: true },
  {
    name: 'a binding that narrows it to ConfigMaps',
    binding: { matchResources: rules(['configmaps']) },
    result: false,
  },
  { name: 'a binding with only a selector', binding: { matchResources: { objectSelector: {} } }, result: true },
  { name: 'no mutation', phase: 'mutate', result: false },
  { name: 'a mutation', phase: 'mutate', mutating: [{ matchConstraints: PODS, bindings: [{}] }], result: true },
  {
    name: 'a policy for deletions, if the operation is not in the beginning',
    matchConstraints: rules(['pods'], ['DELETE']),
    text: review({ name: 'a'.repeat(2_000) }).slice(0, 1_000),
    result: true,
  },
  { name: 'a name that imitates an operation', text: review({ name: '","operation":"DELETE' }), result: true },
])("a Pod's creation can be denied or patched under $name: $result", (row) => {
  const { matchConstraints = PODS, binding, spec, mutating = [], phase = 'validate', text = review() } = row;
  const validating = [
    { matchConstraints, auditAnnotations: [], ...spec, bindings: [{ validationActions: ['Deny'], ...binding }] },
  ];

  expect(mayEnforce({ validating, mutating }, phase, text)).toBe(row.result);
});

import { expect, it } from 'vitest';
import { denialContexts } from '#runtime/serve/decider/denial-context.ts';

const RULE = { operations: ['UPDATE', 'CREATE'], apiGroups: ['apps'], resources: ['deployments'] };
const REQUEST = { operation: 'CREATE', resource: { group: 'apps', resource: 'deployments' } };
const policy = (name, rules = [RULE], actions = ['Deny']) => ({
  name,
  help: { contact: `owner of ${name}` },
  matchConstraints: { resourceRules: rules },
  bindings: [
    { name: `${name}-audits`, validationActions: ['Audit'] },
    { name, validationActions: actions },
  ],
});
const contextBeside = (...others) =>
  denialContexts({ validating: [policy('own'), ...others] }, { validating: [policy('own')] })(REQUEST);

it.each([
  { name: 'no policy', others: [], mayBeHidden: false },
  {
    name: 'a policy for this request',
    others: [policy('b', [{ ...RULE, resources: ['pods'] }, RULE])],
    mayBeHidden: true,
  },
  {
    name: 'wildcards',
    others: [policy('b', [{ operations: ['*'], apiGroups: ['*'], resources: ['*/*'] }])],
    mayBeHidden: true,
  },
  { name: 'a policy that warns', others: [policy('b', [RULE], ['Warn'])], mayBeHidden: false },
  { name: 'another operation', others: [policy('b', [{ ...RULE, operations: ['DELETE'] }])], mayBeHidden: false },
  { name: 'another group', others: [policy('b', [{ ...RULE, apiGroups: [''] }])], mayBeHidden: false },
  { name: 'another resource', others: [policy('b', [{ ...RULE, resources: ['pods'] }])], mayBeHidden: false },
])('another webhook with $name can hide a denial: $mayBeHidden', ({ others, mayBeHidden }) => {
  expect(contextBeside(...others).mayBeHidden).toBe(mayBeHidden);
});

it("a denial has its policy's help", () => {
  expect(contextBeside().helpOf('own')).toEqual({ contact: 'owner of own' });
});

import { expect, it } from 'vitest';
import { mayEnforce } from '#runtime/serve/decider/may-enforce.ts';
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
  {
    name: 'a policy whose second rule is for Pods',
    matchConstraints: { resourceRules: [...rules(['configmaps']).resourceRules, ...PODS.resourceRules] },
    result: true,
  },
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

const inGroup = (group, resource) => ({ group, version: 'v1', resource });
const requestFor = (resource, requestResource = resource) => review({ resource, requestResource });
const JOBS = requestFor(inGroup('batch', 'jobs'));
const CONVERTED = requestFor(inGroup('new.test', 'toys'), inGroup('old.test', 'toys'));

it.each([
  { request: 'a Pod', groups: [''], result: true },
  { request: 'a Pod', groups: ['autoscaling', 'batch'], result: false },
  { request: 'a Pod', groups: ['*'], result: true },
  { request: 'a Job', text: JOBS, groups: ['autoscaling', 'batch'], result: true },
  { request: 'a Job', text: JOBS, groups: [''], result: false },
  { request: 'a Job', text: JOBS, groups: ['*'], bindingGroups: ['apps'], result: false },
  { request: 'a core Event', text: requestFor(inGroup('', 'events')), groups: ['events.k8s.io'], result: true },
  { request: 'a new Event', text: requestFor(inGroup('events.k8s.io', 'events')), groups: [''], result: true },
  { request: "somebody's own events", text: requestFor(inGroup('own.test', 'events')), groups: [''], result: false },
  { request: 'an object converted from old.test', text: CONVERTED, groups: ['old.test'], result: true },
  { request: 'an object converted to new.test', text: CONVERTED, groups: ['new.test'], result: true },
  {
    request: 'a review that is cut off before its second group',
    text: CONVERTED.slice(0, CONVERTED.indexOf('"requestResource"')),
    groups: ['old.test'],
    result: true,
  },
  {
    request: 'a review whose group cannot be read',
    text: requestFor({ version: 'v1', resource: 'jobs', group: 'batch' }),
    groups: ['apps'],
    result: true,
  },
  {
    request: 'a review whose second group cannot be read',
    text: requestFor(inGroup('batch', 'jobs'), { version: 'v1', resource: 'jobs', group: 'apps' }),
    groups: ['apps'],
    result: true,
  },
  {
    request: 'a review whose resource cannot be read, and so may be an Event',
    text: requestFor({ group: '', version: 'v1' }),
    groups: ['events.k8s.io'],
    result: true,
  },
  {
    request: 'a Pod whose name imitates a group',
    text: review({ name: '","resource":{"group":"apps' }),
    groups: [''],
    result: true,
  },
])('$request can be denied by a policy for all resources of $groups: $result', (row) => {
  const { text = review(), groups, bindingGroups = ['*'] } = row;
  const allOf = (apiGroups) => ({ resourceRules: [{ apiGroups, resources: ['*'], operations: ['*'] }] });
  const binding = { validationActions: ['Deny'], matchResources: allOf(bindingGroups) };
  const validating = [{ matchConstraints: allOf(groups), auditAnnotations: [], bindings: [binding] }];

  expect(mayEnforce({ validating, mutating: [] }, 'validate', text)).toBe(row.result);
});

import { expect, it } from 'vitest';
import {
  allOf,
  anyOfText,
  namedCondition,
  namespaceText,
  objectLabelsCondition,
  ruleText,
} from '#compiler/webhook/condition-text.ts';
import { has, is, isNot, lacks, NAME } from './fixtures.ts';

// Stored routings have these texts, so even their spacing must stay.
const ANY = { operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], resources: ['*/*'] };
const IN_NAMESPACE =
  "has(request.namespace) && !(request.resource.group == '' && request.resource.resource == 'namespaces')";
const EVENTS = "request.resource.resource == 'events' && !has(request.subResource)";

it.each([
  ['everything', {}, 'true'],
  ['two operations', { operations: ['CREATE', 'UPDATE'] }, "request.operation in ['CREATE', 'UPDATE']"],
  ['any version', { apiVersions: ['v1'] }, 'true'],
  ['an exact version', { apiVersions: ['v1'] }, "request.resource.version == 'v1'", true],
  ['namespaced objects', { scope: 'Namespaced' }, IN_NAMESPACE],
  ['the others', { scope: 'Cluster' }, `!(${IN_NAMESPACE})`],
  ['a name', { resourceNames: ['*'] }, "has(request.name) && request.name == '*'"],
  ['all subresources', { resources: ['pods/*'] }, "request.resource.resource == 'pods'"],
  ['everything and more', { resources: ['pods', '*/*'] }, 'true'],
  [
    'resources and a subresource',
    { resources: ['pods', '*/scale', 'nodes'] },
    "request.resource.resource in ['pods', 'nodes'] && !has(request.subResource) || has(request.subResource) && request.subResource == 'scale'",
  ],
  [
    'Events, in both groups',
    { apiGroups: ['', 'apps'], resources: ['events'] },
    `request.resource.group in ['', 'apps', 'events.k8s.io'] && ${EVENTS}`,
  ],
  [
    'Events of exactly one group',
    { apiGroups: [''], resources: ['events'] },
    `request.resource.group == '' && ${EVENTS}`,
    true,
  ],
  [
    'custom events',
    { apiGroups: ['example.com'], resources: ['events'] },
    `request.resource.group == 'example.com' && ${EVENTS}`,
  ],
  ['the core group', { apiGroups: [''] }, "request.resource.group == ''"],
])('a rule for %s', (_, fields, text, exactly = false) => {
  expect(ruleText({ ...ANY, ...fields }, exactly)).toBe(text);
});

it.each([
  ['In', is(NAME, 'a'), "!has(request.namespace) || request.namespace == 'a'"],
  ['NotIn', isNot(NAME, 'a', 'b'), "!has(request.namespace) || !(request.namespace in ['a', 'b'])"],
  ['Exists', has(NAME), 'true'],
  ['DoesNotExist', lacks(NAME), '!has(request.namespace) || false'],
])('%s on the name of the namespace', (_, requirement, text) => {
  expect(namespaceText([requirement])).toBe(text);
});

const PRESENT = "has(o.metadata.labels) && 'app' in o.metadata.labels";

it.each([
  ['In', is('app', 'a'), `${PRESENT} && o.metadata.labels['app'] == 'a'`],
  ['NotIn', isNot('app', 'a'), `!(${PRESENT} && o.metadata.labels['app'] == 'a')`],
  ['Exists', has('app'), PRESENT],
  ['DoesNotExist', lacks('app'), `!(${PRESENT})`],
])('%s on a label of the object', (_, requirement, text) => {
  expect(objectLabelsCondition([requirement])).toBe(
    `[object, oldObject].exists(o, o != null && has(o.metadata) && ${text})`,
  );
});

it.each([
  { texts: [], all: 'true', any: 'false' },
  { texts: ['a || b'], all: 'a || b', any: 'a || b' },
  { texts: ['a', 'true', 'b || c'], all: 'a && (b || c)', any: 'true' },
  { texts: ['a', 'b'], all: 'a && b', any: 'a || b' },
])('$texts are joined to $all, and to $any', ({ texts, all, any }) => {
  expect({ all: allOf(texts), any: anyOfText(texts) }).toEqual({ all, any });
});

it('a condition that always holds is left out', () => {
  expect([...namedCondition('a', ['true']), ...namedCondition('b', ['x'])]).toEqual([{ name: 'b', expression: 'x' }]);
});

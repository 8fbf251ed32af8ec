/** Times, durations, quantities and bytes reach a policy as strings. */
import { expect, it } from 'vitest';
import { compilePolicies } from '#compiler/compile';
import { findCertainFailures } from '#compiler/compile/warnings/certain-failures.ts';
import { loadManifests } from '#compiler/manifest';
import { validating, validation, widgets } from '../../../support/fixtures/policies.ts';

const DEFINITION = widgets(`
  keepFor: {type: string, format: duration},
  until: {type: string, format: date-time, nullable: true},
  day: {type: string, format: date}`);

function compile(resource, expression) {
  const rule = `{apiGroups: ["${resource === 'widgets' ? 'example.com' : ''}"], apiVersions: [v1], operations: [UPDATE], resources: [${resource}]}`;
  const text = DEFINITION + validating({ rule, spec: validation(expression) });
  return compilePolicies(loadManifests([{ name: 'policy.yaml', text }]).documents);
}

const adviceOn = (resource, expression) => compile(resource, expression).diagnostics.map(({ help }) => help);
const NEW_YEAR = "timestamp('2027-01-01T00:00:00Z')";

it.each([
  ['a duration', 'widgets', "object.spec.keepFor >= duration('24h')", '`duration(…)`'],
  ['a time of a custom resource', 'widgets', `object.spec.until < ${NEW_YEAR}`, '`timestamp(…)`'],
  ['a date', 'widgets', `object.spec.day < ${NEW_YEAR}`, 'T00:00:00Z'],
  ['a sum with a time', 'pods', `object.metadata.creationTimestamp + duration('1h') < ${NEW_YEAR}`, '`timestamp(…)`'],
  ['a method of a time', 'pods', 'object.metadata.creationTimestamp.getHours() < 18', '`timestamp(…)`'],
  ['the time of a namespace', 'pods', `namespaceObject.metadata.creationTimestamp < ${NEW_YEAR}`, '`timestamp(…)`'],
  ['a time in an annotation', 'pods', `object.metadata.annotations.until < ${NEW_YEAR}`, '`timestamp(…)`'],
  ['a quantity and a number', 'pods', 'object.spec.overhead.cpu <= 2', '`quantity(…)'],
  [
    "a quantity beside a test of another's type",
    'pods',
    'type(object.spec.overhead.memory) != int || object.spec.overhead.cpu <= 2',
    '`quantity(…)',
  ],
  ['a method of a quantity', 'pods', "object.spec.overhead.cpu.isLessThan(quantity('2'))", '`quantity(…)'],
  ['bytes', 'secrets', "object.data.key != b'a'", 'base64'],
  ['the present time', 'pods', `now() < ${NEW_YEAR}`, 'policies have no clock'],
])('%s gets advice', (_, resource, expression, advice) => {
  expect(adviceOn(resource, expression)).toEqual([expect.stringContaining(advice)]);
});

it.each([
  ['a converted duration', 'widgets', "duration(object.spec.keepFor) >= duration('24h')"],
  ['a time that can be null', 'widgets', 'object.spec.until != null'],
  ['a time in a message', 'pods', "'since ' + object.metadata.creationTimestamp != ''"],
  ['the converted time of a namespace', 'pods', `timestamp(namespaceObject.metadata.creationTimestamp) < ${NEW_YEAR}`],
  ['an unchanged quantity', 'pods', 'object.spec.overhead.cpu == oldObject.spec.overhead.cpu'],
  ['a quantity whose type is tested', 'pods', 'type(object.spec.overhead.cpu) != int || object.spec.overhead.cpu <= 2'],
  [
    'the same with a computed key',
    'pods',
    'object.spec.overhead.all(k, type(object.spec.overhead[k]) != int || object.spec.overhead[k] <= 2)',
  ],
  ['the size of bytes', 'secrets', 'size(object.data.key) > 0'],
])('%s gets no warning', (_, resource, expression) => {
  expect(adviceOn(resource, expression)).toEqual([]);
});

it('a quantity that is used as a number does not stop a sync', () => {
  expect(findCertainFailures(compile('pods', 'object.spec.overhead.cpu <= 2').compiled).size).toBe(0);
});

import { describe, expect, it } from 'vitest';
import { upgradeWarnings } from '#compiler/compile';
import { manifestOf } from '#compiler/manifest';
import type { JsonObject } from '#engine/values';

const metadata = { name: 'a' };
const matchConstraints = {
  resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
};

function warningsFor(kind: string, spec: JsonObject, [from, to] = ['1.36', '1.37']): readonly string[] {
  const apiVersion = 'admissionregistration.k8s.io/v1';
  const { documents } = manifestOf({ apiVersion, kind, metadata, spec: { matchConstraints, ...spec } });
  return upgradeWarnings(documents, from, to).map(({ help = '' }) => help);
}

describe('an upgrade to 1.37 changes a validation', () => {
  const variables = [
    { name: 'maybe', expression: 'object.spec.?hostname' },
    { name: 'labels', expression: 'object.metadata.labels' },
  ];
  it.each<readonly [expression: string, help: string | undefined]>([
    [
      'object.spec.containers.all(c, c.volumeMounts.orValue([]).size() == 0)',
      'write `.?volumeMounts.orValue(…)`, which is right in every version',
    ],
    ['object.metadata.labels["a"].orValue("") == ""', 'write `[?"a"].orValue(…)`, which is right in every version'],
    ['variables.labels.orValue({}).size() == 0', 'leave `.orValue(…)` out: it has no effect'],
    ['variables.labels[?"a"].orValue("") == ""', undefined],
    ['variables.maybe.orValue("") == ""', undefined],
    ['object.spec.?hostname.orValue("") == ""', undefined],
    ['object.spec.containers.all(c, c == "")', 'leave the comparison out, or write the other side first'],
    ['object.spec.containers.all(c, "" == c)', undefined],
    ['object.spec.containers.all(c, c.name == "")', undefined],
    ['object.metadata.name.indexOf("", 20) == 20', 'use the position itself'],
  ])('%s', (expression, help) => {
    const spec = { variables, validations: [{ expression }] };
    expect(warningsFor('ValidatingAdmissionPolicy', spec)).toEqual(help === undefined ? [] : [help]);
  });
});

it.each([
  ['!(double(object.metadata.labels.size) > 5.0)', 1],
  ['double(object.metadata.labels.size) <= 5.0', 0],
  ['!(object.spec.priority > 5)', 0],
  ['object.spec.containers.slice(0, 1).all(c, has(c.image))', 1],
  ['object.spec.containers.map(x, x).reverse()[0].name == "a"', 0],
  ['object.spec.containers[0].args.reverse()[0] == "a"', 0],
])('an upgrade to 1.38 warns of %s %d times', (expression, count) => {
  const spec = { validations: [{ expression }] };
  expect(warningsFor('ValidatingAdmissionPolicy', spec, ['1.37', '1.38'])).toHaveLength(count);
  expect(warningsFor('ValidatingAdmissionPolicy', spec)).toEqual([]);
});

describe('an upgrade to 1.37 changes a mutation', () => {
  const matchConditions = [{ name: 'a', expression: 'object.metadata.name != ""' }];
  const copyItems =
    'Object{spec: Object.spec{containers: object.spec.containers.map(c, Object.spec.containers{name: c.name, env: c.env + [Object.spec.containers.env{name: "a"}]})}}';
  const copyValue = (value: string) => `[JSONPatch{op: "add", path: "/metadata/annotations", value: ${value}}]`;
  const helpFor = (mutation: JsonObject, conditions: readonly JsonObject[]): readonly string[] =>
    warningsFor('MutatingAdmissionPolicy', { matchConditions: conditions, mutations: [mutation] });

  it('that adds items to a list of the object, if a match condition reads the object first', () => {
    const mutation = { patchType: 'ApplyConfiguration', applyConfiguration: { expression: copyItems } };
    const help = 'list only the new items: they are merged with those of the object by their keys';
    expect(helpFor(mutation, matchConditions)).toEqual([help]);
    expect(helpFor(mutation, [])).toEqual([]);
  });

  it.each<readonly [value: string, conditions: readonly JsonObject[], changes: boolean]>([
    ['object.metadata.labels', matchConditions, true],
    ['object.metadata.labels', [], false],
    ['object.metadata.name', matchConditions, false],
    ['object.metadata.labels.transformMap(k, v, v)', matchConditions, false],
    ['request.userInfo.groups', [], true],
    ['request.userInfo.username', [], false],
  ])('that copies %s', (value, conditions, changes) => {
    const mutation = { patchType: 'JSONPatch', jsonPatch: { expression: copyValue(value) } };
    expect(helpFor(mutation, conditions)).toHaveLength(changes ? 1 : 0);
  });
});

it('finds nothing between versions without a difference', () => {
  const { documents } = manifestOf({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingAdmissionPolicy',
    metadata,
    spec: { matchConstraints, validations: [{ expression: 'object.spec.orValue(1) == 1' }] },
  });
  expect(upgradeWarnings(documents, '1.36', '1.36')).toEqual([]);
});

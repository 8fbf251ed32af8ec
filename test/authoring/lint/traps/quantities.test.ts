/** `quantity` of a field that can be an integer. */
import { expect, it } from 'vitest';
import { findTraps } from '#authoring/lint';
import { loadManifests } from '#compiler/manifest';
import { policies, request, validating, validation, verdict, widgets } from '../../../support/fixtures/policies.ts';

const ruleFor = (group, resource) =>
  `{apiGroups: ["${group}"], apiVersions: [v1], operations: [CREATE], resources: [${resource}]}`;
const WIDGETS = ruleFor('example.com', 'widgets');
const DEFINITION = widgets(`
  size: {type: string},
  limits: {type: object, additionalProperties: {x-kubernetes-int-or-string: true}},
  disks: {type: array, items: {type: object, properties: {size: {x-kubernetes-int-or-string: true}}}}`);

const isSmall = (argument) => `quantity(${argument}).isLessThan(quantity('1k'))`;
const textOf = (expression, rule, more = '') => validating({ rule, spec: `${more}${validation(expression)}` });

function countIn(text) {
  const { documents } = loadManifests([{ name: 'policy.yaml', text }]);
  return findTraps(documents).filter(({ code }) => code === 'quantity-of-integer').length;
}

it.each([
  [isSmall('object.spec.limits.cpu'), 1],
  [isSmall("object.spec.?limits.?cpu.orValue('0')"), 1],
  [`object.spec.limits.all(name, ${isSmall('object.spec.limits[name]')})`, 1],
  [`object.spec.disks.all(disk, ${isSmall('disk.size')})`, 1],
  ['isQuantity(object.spec.limits.cpu)', 1],
  [isSmall('string(object.spec.limits.cpu)'), 0],
  [`type(object.spec.limits.cpu) != string || ${isSmall('object.spec.limits.cpu')}`, 0],
  [isSmall('object.spec.size'), 0],
  [isSmall('object.metadata.annotations.size'), 0],
])('with the definition, %s has %i', (expression, count) => {
  expect(countIn(DEFINITION + textOf(expression, WIDGETS))).toBe(count);
});

it.each([
  ['a custom resource', 'object.spec.limits.cpu', ruleFor('karpenter.sh', 'nodepools'), '', 1],
  ['its labels', 'object.metadata.labels.cpu', ruleFor('karpenter.sh', 'nodepools'), '', 0],
  ['a built-in kind', 'object.spec.hard.cpu', ruleFor('', 'resourcequotas'), '', 0],
  [
    'a custom param',
    'params.spec.cpu',
    ruleFor('', 'pods'),
    'paramKind: {apiVersion: example.com/v1, kind: Size}\n',
    1,
  ],
  ['a ConfigMap', 'params.data.cpu', WIDGETS, 'paramKind: {apiVersion: v1, kind: ConfigMap}\n', 0],
])('without a definition, for %s', (_, argument, rule, more, count) => {
  expect(countIn(textOf(isSmall(argument), rule, more))).toBe(count);
});

it('the advised form takes an integer and a string', () => {
  const verdictsOf = (argument) =>
    [100, '100'].map((cpu) => {
      const widget = {
        apiVersion: 'example.com/v1',
        kind: 'Widget',
        metadata: { name: 'web' },
        spec: { limits: { cpu } },
      };
      return verdict(policies(textOf(isSmall(argument), WIDGETS)), 'validate', request(widget));
    });

  expect(verdictsOf('object.spec.limits.cpu')).toEqual([expect.stringContaining('no such overload'), 'allowed']);
  expect(verdictsOf('string(object.spec.limits.cpu)')).toEqual(['allowed', 'allowed']);
});

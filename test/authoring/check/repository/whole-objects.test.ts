/** A file with a directive of a strategic merge patch is a patch, even if it has all required fields. */
import { expect, it } from 'vitest';
import { delivered } from '#authoring/check/repository/destinations.ts';
import { isWholeObject } from '#authoring/check/repository/whole-objects.ts';

const WEB = { name: 'web', image: 'web:1' };
const podWith = (spec, more) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' }, spec, ...more });

it.each([
  ['no directive', podWith({ containers: [WEB] }), true],
  ['a directive at the top', podWith({ containers: [WEB] }, { $patch: 'delete' }), false],
  ['a directive in a map', podWith({ containers: [WEB], securityContext: { $patch: 'replace' } }), false],
  ['a directive in an item of a list', podWith({ containers: [{ ...WEB, $patch: 'delete' }] }), false],
])('a Pod with %s', (_, pod, isWhole) => {
  expect(isWholeObject(pod)).toBe(isWhole);
});

it.each([
  ['v1', 'Service', false],
  ['serving.knative.dev/v1', 'Service', true],
  ['batch/v1', 'Job', false],
  ['batch.volcano.sh/v1alpha1', 'Job', true],
  ['apps.kruise.io/v1beta1', 'StatefulSet', true],
])('the required fields of %s %s go by its group', (apiVersion, kind, isWhole) => {
  expect(isWholeObject({ apiVersion, kind, metadata: { name: 'web' }, spec: {} })).toBe(isWhole);
});

it.each([
  ['v1', 'Node', { name: 'web', namespace: 'old' }],
  ['longhorn.io/v1beta2', 'Node', { name: 'web', namespace: 'shop' }],
  ['v1', 'Namespace', { name: 'shop', namespace: 'old' }],
  ['servicebus.azure.com/v1', 'Namespace', { name: 'web', namespace: 'shop' }],
])('a delivery to a namespace treats %s %s by its group', (apiVersion, kind, metadata) => {
  const object = { apiVersion, kind, metadata: { name: 'web', namespace: 'old' } };
  const [subject] = delivered({ object }, [{ namespace: 'shop', overrides: true }]);

  expect(subject.object.metadata).toEqual(metadata);
});

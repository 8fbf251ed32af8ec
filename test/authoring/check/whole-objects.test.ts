/** A file with a directive of a strategic merge patch is a patch, even if it has all required fields. */
import { expect, it } from 'vitest';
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

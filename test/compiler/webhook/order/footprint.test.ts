import { expect, it } from 'vitest';
import { footprintOf } from '#compiler/webhook/order/footprint.ts';
import { add, mutation, patching, policy } from '../../../support/fixtures/manifests.ts';
import { exceptionFor, viewFrom, where } from '../fixtures.ts';

const LABELS = '/metadata/labels';
const CREATES_LABELS = `(has(object.metadata.labels) ? [] : ${add(LABELS, '{}')})`;
const applying = (expression) => ({
  spec: { mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }] },
  resources: ['pods'],
});

function footprintIn(manifests) {
  const { validating, mutating, activeExceptions } = viewFrom(manifests);
  const footprint = footprintOf([...mutating, ...validating][0], activeExceptions);
  const fields = Object.entries(footprint).filter(([, paths]) => paths.length > 0);
  return Object.fromEntries(
    fields.map(([name, paths]) => [name, [...new Set(paths.map((path) => path.join('.')))].join(' ')]),
  );
}

it.each([
  ['a field of each object', patching('a', add('/metadata/name', "'x'")), { writes: 'metadata.name' }],
  [
    'a key, which needs its map',
    patching('a', add('/data/a', 'object.data.b')),
    { reads: 'data.b', writes: 'data.a', needs: 'data' },
  ],
  [
    'a key with its map',
    patching('a', `${CREATES_LABELS} + ${add(`${LABELS}/a`, "'x'")}`),
    { writes: 'metadata.labels.a', creates: 'metadata.labels' },
  ],
  ['only the map', patching('a', CREATES_LABELS), { writes: 'metadata.labels', creates: 'metadata.labels' }],
  [
    'a map that is not empty',
    patching('a', CREATES_LABELS.replace('{}', "{'a': 'x'}")),
    { reads: 'metadata.labels', writes: 'metadata.labels' },
  ],
  [
    'a list that is missing',
    patching('a', `has(object.metadata.finalizers) ? [] : ${add('/metadata/finalizers', '[]')}`),
    { reads: 'metadata.finalizers', writes: 'metadata.finalizers' },
  ],
  [
    'a map whose test is also a condition',
    patching(
      'a',
      `${CREATES_LABELS} + ${add(`${LABELS}/a`, "'x'")}`,
      where({ conditions: ['!has(object.metadata.labels)'] }),
    ),
    { reads: 'metadata.labels', writes: 'metadata.labels.a', creates: 'metadata.labels' },
  ],
  ['a merged key', mutation('a'), { writes: 'metadata.annotations.a', creates: 'metadata.annotations.a' }],
  [
    'a merged item, as its whole list',
    mutation('a', '', applying("Object{spec: Object.spec{volumes: [Object.spec.volumes{name: 'a'}]}}")),
    { writes: 'spec.volumes', creates: 'spec.volumes' },
  ],
  [
    'a test of a parent',
    policy('a', 'has(object.metadata) && has(object.data) && !has(object.data.a) && has(object.immutable)'),
    { reads: 'metadata data.a immutable', needs: 'data' },
  ],
  [
    'a variable that nothing uses',
    policy('a', 'true', where({ variables: [{ name: 'v', expression: 'object.data.a' }] })),
    { reads: 'data.a' },
  ],
])('the footprint of %s', (_, manifests, expected) => {
  expect(footprintIn(manifests)).toEqual(expected);
});

const CONDITION = { matchConditions: [{ name: 'a', expression: 'has(object.data) && !has(object.data.a)' }] };

it.each([
  ['its conditions', ['a'], { reads: 'data.a', needs: 'data' }],
  ['nothing if it is for another mutation', ['b'], {}],
])('an exception adds %s', (_, mutations, added) => {
  const manifests = [
    patching('a', add('/metadata/name', "'x'")),
    mutation('b'),
    exceptionFor('x', { mutations, ...CONDITION }),
  ];

  expect(footprintIn(manifests)).toEqual({ writes: 'metadata.name', ...added });
});

import { expect, it } from 'vitest';
import { encodeBundle, gzip, toBytes, unpackedSize } from '#runtime/bundle';
import { answerFrom } from '#runtime/facts';
import { bundleKind, snapshotKind } from '#runtime/serve/decider/object-kinds.ts';

const TIME = '2027-01-01T00:00:00Z';
const packed = (document, length = 0) => gzip(toBytes(JSON.stringify(document).padEnd(length)));
const configMap = (namespace, value) => ({
  metadata: { name: 'limits', namespace },
  data: { value: value.repeat(500) },
});
const snapshotOf = (value, time = TIME) =>
  packed({
    facts: 1,
    time,
    params: { 'v1/ConfigMap': ['a', 'b', 'c'].map((namespace) => configMap(namespace, value)) },
  });
const CHANGES = packed({ facts: 8, time: TIME, base: { slot: 0, digest: 'd' }, sender: {}, changes: {} });

const decode = (bytes, context, kind = snapshotKind()) =>
  kind.decode(bytes, { id: 'prod a', evictions: 0, ...context });
const isCompact = ({ packedBytes }) => packedBytes !== undefined;

function valueIn({ value }) {
  const need = { key: 'p', apiVersion: 'v1', kind: 'ConfigMap', namespace: 'b', name: 'limits' };
  return answerFrom(value, { namespaces: [], params: [need], access: [] }).params.get('p').value[0].data.value[0];
}

it('a bundle outlasts an outage of the store, and its policies weigh four times as much as its data', async () => {
  const kind = bundleKind(() => ({}));
  const params = [{ data: 'x'.repeat(1_000) }];
  const exceptions = [{ name: 'e' }];
  const { bytes, digest } = await encodeBundle({ compiled: { validating: [], mutating: [], params, exceptions } });
  const dataBytes = JSON.stringify([params, exceptions]).length;

  expect(kind.isEvictable).toBe(false);
  expect((await kind.decode(bytes, { id: digest })).heapBytes()).toBe(8 * unpackedSize(bytes) - 6 * dataBytes);
});

it.each([
  { evictions: 0, compacted: false },
  { evictions: 1, compacted: true },
  { evictions: 3, compacted: false },
  { evictions: 4, compacted: true },
])('after $evictions evictions a snapshot has the same facts, and is compact: $compacted', async (row) => {
  const bytes = snapshotOf('x');
  const decoded = await decode(bytes, row);

  expect(valueIn(decoded)).toBe('x');
  expect(isCompact(decoded)).toBe(row.compacted);
  expect(decoded.heapBytes() < 2 * unpackedSize(bytes)).toBe(row.compacted);
});

it('a snapshot can be evicted, and its changes are never compacted', async () => {
  const decoded = await decode(CHANGES, { evictions: 1 });

  expect(snapshotKind().isEvictable).toBe(true);
  expect(decoded).toMatchObject({ isAddition: true });
  expect(isCompact(decoded)).toBe(false);
});

it.each([
  { name: 'the same objects', value: 'x', isShared: true },
  { name: 'other objects', value: 'y', isShared: false },
])('the next snapshot with $name shares the compact form: $isShared', async ({ value, isShared }) => {
  const { renew } = await decode(snapshotOf('x'), { evictions: 1 });
  const later = '2027-01-01T00:01:00Z';
  const next = await decode(snapshotOf(value, later), { renew });

  expect({ value: valueIn(next), time: next.value.time }).toEqual({ value, time: Date.parse(later) });
  expect(isCompact(next)).toBe(isShared);
});

it.each([
  { size: 3_000_000, room: [] },
  { size: 3_000_001, room: [6_000_002] },
])('a snapshot of $size bytes first makes room for $room', async ({ size, room }) => {
  const asked = [];
  await decode(packed({ facts: 1, time: TIME }, size), { makeRoom: (bytes) => asked.push(bytes) });
  expect(asked).toEqual(room);
});

it.each([
  { name: 'one namespace', namespace: 'b', staysCompact: true },
  { name: 'all namespaces', namespace: undefined, staysCompact: false },
])('after a look-up in $name, the snapshots of that cluster stay compact: $staysCompact', async (row) => {
  const lookup = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    resource: 'configmaps',
    verb: 'list',
    namespaced: true,
    fields: [],
  };
  const objects = [['a', 'b', 'c'].map((namespace) => configMap(namespace, 'x'))];
  const scope = { namespaces: false, access: false, params: [], lookups: [lookup] };
  const bytes = packed({ facts: 3, time: TIME, scope, created: { a: TIME, b: TIME, c: TIME }, objects });

  const kind = snapshotKind();
  let growth = 0;
  const onGrowth = (bytes) => {
    growth += bytes;
  };
  const decoded = await decode(bytes, { evictions: 1, onGrowth }, kind);
  const before = decoded.heapBytes();
  answerFrom(decoded.value, {
    namespaces: [],
    params: [],
    access: [],
    objects: [{ ...lookup, key: 'o', namespace: row.namespace }],
  });

  expect(decoded.heapBytes() - before).toBe(growth);
  expect(isCompact(await decode(bytes, { evictions: 2 }, kind))).toBe(row.staysCompact);
  expect(isCompact(await decode(bytes, { id: 'dev a', evictions: 2 }, kind))).toBe(true);
});

/** A compact snapshot saves memory only if nothing in it refers to the whole one. This needs Node's garbage collector. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { stringifyJson } from '#engine/values';
import { gzip, toBytes } from '#runtime/bundle';
import { snapshotKind } from '#runtime/serve/decider/object-kinds.ts';

const PODS = { apiVersion: 'v1', kind: 'Pod', resource: 'pods', namespaced: true, verb: 'list', fields: [] };
const pods = Array.from({ length: 500 }, (_, index) => ({ metadata: { name: 'web', namespace: `n${1000 + index}` } }));
const scope = { namespaces: false, access: false, params: [], lookups: [PODS] };
const SNAPSHOT = { facts: 3, time: '2027-01-01T00:00:00Z', scope, objects: [pods] };

async function collectGarbage() {
  // A `WeakRef` keeps its target until the end of the turn in which it was made.
  await nextTurn();
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
}

/** Decodes the snapshot as the cache does after one eviction. Returns the result, and a weak reference to the whole. */
async function decode(earlier) {
  const seen = [];
  const renew = (value) => {
    seen.push(new WeakRef(value));
    return earlier?.renew(value);
  };

  const context = { id: 'prod 1', evictions: 1, renew, onGrowth: () => undefined };
  const decoded = await snapshotKind(undefined).decode(gzip(toBytes(stringifyJson(SNAPSHOT))), context);
  return { decoded, whole: seen[0] };
}

it('neither a compact snapshot nor its renewal keeps the whole one in memory', async () => {
  const first = await decode(undefined);
  const renewed = await decode(first.decoded);

  await collectGarbage();

  expect([first.whole.deref(), renewed.whole.deref()]).toEqual([undefined, undefined]);
  expect(renewed.decoded.packedBytes).toBeGreaterThan(0);
  expect(renewed.decoded.value.shardedList).toBe(first.decoded.value.shardedList);
});

/** A fleet that does not fit into the memory budget gets the same verdicts. */
import { expect, it } from 'vitest';
import { gzip, publish, StoreError } from '#runtime/bundle';
import { createDecider } from '#runtime/serve';
import { createObjectCache } from '#runtime/serve/decider/object-cache.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import { build, namespace, object, policy, requestOf } from '../support/fixtures/manifests.ts';
import { putCluster, putFacts, review, TOKEN, testApp } from '../support/fixtures/served.ts';

it('the least recently used objects lose their decoded form, and then their bytes', async () => {
  const bytes = gzip(new Uint8Array(100));
  const cache = createObjectCache({ compressed: 4 * bytes.length, decoded: 300, decoding: 1_000 }, Date.now);
  const section = cache.section({
    decode: async (_, { id }) => ({ value: id, heapBytes: () => 100 }),
    isEvictable: true,
  });
  for (const id of 'abcde') {
    await section.add(id, bytes);
    section.peek('a');
  }
  expect([...'abcde'].map(section.peek)).toEqual(['a', undefined, undefined, 'd', 'e']);
  expect([await section.restore('b'), await section.restore('c')]).toEqual([undefined, 'c']);
});

it('evicted snapshots are read again, and bundles outlast an outage', async () => {
  const names = [...'abcde'];
  const store = memoryStore();
  for (const name of names) {
    const { bundle } = await build([
      policy('a'),
      policy(`in-${name}`, 'object.metadata.name == namespaceObject.metadata.labels.owner'),
    ]);
    await publish(store, name, bundle, '2026-01-01T00:00:00Z');
    await putCluster(store, name, [TOKEN], { channel: name, facts: { source: 'snapshot' } });
    await putFacts(store, name, { namespaces: [namespace('default', { owner: name })] });
  }
  const reads = [];
  let isDown = false;
  const get = (key, options) =>
    isDown ? Promise.reject(new StoreError('unavailable', 'down')) : reads.push(key) && store.get(key, options);
  const { post } = await testApp({ store: { ...store, get }, decider: createDecider({ memoryBytes: 1_000 }) });
  const ask = async (cluster, name) => {
    const answer = await post(
      `/v1/clusters/${cluster}/${TOKEN}/validate`,
      review(requestOf(object('ConfigMap', name))),
    );
    return (await answer.json()).response?.allowed ?? answer.status;
  };
  for (let round = 0; round < 3; round++) {
    reads.length = 0;
    expect(await Promise.all(names.map((name) => ask(name, 'b')))).toEqual([false, true, false, false, false]);
  }
  expect(new Set(reads.map((key) => key.split('/')[0]))).toEqual(new Set(['facts']));
  await ask('e', 'e');
  isDown = true;
  expect([await ask('a', 'bad'), await ask('b', 'b')]).toEqual([false, 500]);
  isDown = false;
  expect(await ask('b', 'b')).toBe(true);
});

/** The Secrets of a large snapshot are sealed in its base, and in no document of changes. */
import { expect, it } from 'vitest';
import { ClusterError } from '#cluster-client';
import { mutation, namespace, object, withParam } from '../support/fixtures/manifests.ts';
import { BALLAST, joinedCluster, only, POLICIES, withOlderFunction } from './joined-cluster.ts';

const secret = (word) => object('Secret', 'word', 'default', { labels: { word }, data: { word: btoa(word) } });
const BY_SECRET = mutation(
  'secret',
  'params.metadata.labels.word',
  only('secret', withParam({ name: 'word' }, 'Secret')),
);

it('a Secret that changes, also during an upload, stays sealed and counts with the next snapshot', async () => {
  const cluster = await joinedCluster([...BALLAST, secret('first-value')], { secretParams: true }, [
    ...POLICIES,
    BY_SECRET,
  ]);
  const changes = ({ store }) => {
    const putIfAbsent = async (...args) => {
      cluster.prod.put(secret('second-value'));
      await send.receiveEvents();
      return store.putIfAbsent(...args);
    };
    return { store: { ...store, putIfAbsent } };
  };
  const send = await cluster.startSender({ changes });

  for (const word of ['first-value', 'second-value']) {
    await send();
    expect((await cluster.ask('secret', 'default')).object.metadata.annotations).toEqual({ secret: word });
    for (const key of await cluster.world.bucket.list('facts/'))
      expect(JSON.stringify(await cluster.stored(key)).includes('"word":'), key).toBe(false);
  }

  const { base } = await cluster.stored();
  cluster.prod.put(namespace('new'));
  await send();
  expect((await cluster.stored()).base).toEqual(base);
});

it('for an older function, a list of Secrets that is forbidden does not freeze the others', async () => {
  const byOther = mutation('other', 'params.metadata.name', only('other', withParam({ name: 'other' }, 'Secret')));
  const cluster = await joinedCluster([secret('first-value')], { secretParams: true }, [BY_SECRET, byOther]);
  await (await cluster.startSender())();

  cluster.failing.set('secrets/other', new ClusterError('forbidden', 'secrets is forbidden'));
  cluster.prod.put(secret('second-value'));
  await (await cluster.startSender({ changes: withOlderFunction }))();

  const { object: patched, warnings = [] } = await cluster.ask('secret', 'default');
  expect([patched.metadata.annotations, warnings]).toEqual([{ secret: 'second-value' }, []]);
});

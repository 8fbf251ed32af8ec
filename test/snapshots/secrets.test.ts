/** The Secrets of a large snapshot are sealed in its base, and in no document of changes. */
import { expect, it } from 'vitest';
import { mutation, namespace, object, withParam } from '../support/fixtures/manifests.ts';
import { BALLAST, joinedCluster, only, POLICIES } from './joined-cluster.ts';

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

/** A burst of violators while the snapshot that denies them arrives slowly, over a link that all downloads share. */
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createSigningKey, factsKey, publish, readSigningKey } from '#runtime/bundle';
import { startBucket } from '../hosts/common.ts';
import { build, namespace, object, policy, requestOf } from '../support/fixtures/manifests.ts';
import { putCluster, putFacts, review, TOKEN, VALIDATE } from '../support/fixtures/served.ts';
import { startSlowLink } from '../support/slow-link.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { signed, startNode, startWorker, TRUST } from './platforms.ts';

const DOWNLOAD_SECONDS = 2;
/** Longer than a review usually has, and still well within the pace of a tenth a second. */
const SLOW_DOWNLOAD_SECONDS = 6;
const CLUSTER_KEY = await createSigningKey();
const TENANTS = Array.from({ length: 5_000 }, (_, index) =>
  namespace(`tenant-${index}`, { id: randomBytes(30).toString('hex') }),
);

async function linkTo(port) {
  const link = await startSlowLink(port);
  onTestFinished(link.close);
  return link;
}

async function stoppedLater(starting) {
  const platform = await starting;
  onTestFinished(() => platform.stop());
  return platform;
}

async function workerOver(binding) {
  let link = null;
  const throughLink = async (port) => {
    link = await linkTo(port);
    return link.port;
  };
  return { ...(await stoppedLater(startWorker({}, { binding, r2PortFor: throughLink }))), link };
}

async function nodeOverS3() {
  const { bucket, store, storeAddress, storeVariables } = await startBucket();
  onTestFinished(() => bucket.close());
  const link = await linkTo(Number(new URL(bucket.endpoint).port));

  const variables = { ...storeVariables, AWS_ENDPOINT_URL: `http://127.0.0.1:${link.port}` };
  const { send } = await stoppedLater(startNode({ ...TRUST, ...variables, POSTERN_STORE: storeAddress }));
  return { send, store: signed(store), link };
}

/** A local copy behind the function's store routes. It starts only when the store has the cluster. */
async function localCopyOf(central, link, port) {
  const folder = temporaryFolder('copy');
  await writeFile(join(folder, 'key.pem'), CLUSTER_KEY);
  await writeFile(join(folder, 'ca.crt'), central.listening.certificate);

  const copy = await stoppedLater(
    startNode({
      ...TRUST,
      POSTERN_STORE: `https://127.0.0.1:${port}`,
      POSTERN_CLUSTERS: 'prod',
      POSTERN_CLUSTER_KEY: join(folder, 'key.pem'),
      POSTERN_STORE_CA: join(folder, 'ca.crt'),
    }),
  );
  return { send: copy.send, store: central.store, link };
}

it.each([
  ['the Worker behind the store Worker', () => workerOver('store worker'), SLOW_DOWNLOAD_SECONDS],
  ['the Worker with a bucket', () => workerOver('bucket')],
  ['the Node server over S3', nodeOverS3],
  [
    'a local copy with a slow link to the function',
    async () => {
      const central = await stoppedLater(startWorker({}));
      const link = await linkTo(central.listening.port);
      return localCopyOf(central, link, link.port);
    },
  ],
  [
    'a local copy of a function with a slow link to its bucket',
    async () => {
      const central = await workerOver('store worker');
      return localCopyOf(central, central.link, central.listening.port);
    },
  ],
])('%s denies each violator, and downloads the snapshot about once', async (_, start, seconds = DOWNLOAD_SECONDS) => {
  const { send, store, link } = await start();
  const { bundle } = await build([policy('frozen', "namespaceObject.metadata.labels.env != 'frozen'")]);
  await publish(store, 'stable', bundle, new Date().toISOString());
  const keys = [(await readSigningKey(CLUSTER_KEY)).publicKey];
  await putCluster(store, 'prod', [TOKEN], { cluster: 2, keys, facts: { source: 'snapshot' } });

  const label = (env) =>
    putFacts(store, 'prod', { time: new Date().toISOString(), namespaces: [namespace('shop', { env }), ...TENANTS] });
  const ask = async () => {
    const body = review(requestOf(object('ConfigMap', 'web', 'shop')));
    const headers = { 'content-type': 'application/json', 'content-length': `${body.length}` };
    const answer = await send({ method: 'POST', path: `${VALIDATE}?timeout=30s`, headers, body });
    return JSON.parse(answer.body).response?.allowed;
  };

  await label('prod');
  await expect.poll(ask, { interval: 300 }).toBe(true);

  // An admission relies on a read of the store for a second.
  await label('frozen');
  await new Promise((resolve) => setTimeout(resolve, 1_100));
  const size = (await store.get(factsKey('prod'))).bytes.length;
  Object.assign(link, { bytesPerSecond: size / seconds, sentBytes: 0 });

  expect(await Promise.all(Array.from({ length: 20 }, ask))).toEqual(Array(20).fill(false));
  // A busy machine can delay the link so much that a second download is right.
  expect(link.sentBytes / size).toBeLessThan(3);
});

/** `npm run bench -- images`: reviews by the built Node server, with a registry 40 ms away. Lanes take turns; times are medians. */
import { writeFile } from 'node:fs/promises';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { clusterKey, digestOf, encodeBundle, publish, toBytes } from '#runtime/bundle';
import { startNode } from '../e2e/platforms.ts';
import { openCosign } from '../runtime/images/cosign.ts';
import { attestorOf, compiledOf, reviewOf, shipped } from '../support/images/documents.ts';
import { startRegistry } from '../support/images/registry.ts';
import { guideScanPolicy, scanOf } from '../support/images/scans.ts';
import { DAY_MS, newKey, push, sign } from '../support/images/signing.ts';
import { sized } from './size.ts';

const TOKEN = 'a-token-of-at-least-128-bits-0123';
/** Each opens a connection. On a busy machine, 200 handshakes outlast the server's limit of ten seconds. */
const PODS = sized(200, 10);
const [key, cosign] = [newKey(), await openCosign()];
const registry = await startRegistry({ delayMs: 40, token: true, referrers: true });
const withoutApi = await startRegistry({ delayMs: 40, token: true, hasBareIndex: true });
const requestCount = () => registry.requests.length + withoutApi.requests.length;
const { store, listening, stop } = await startNode({ POSTERN_LOG_LEVEL: 'warn' });
const plain = ['latest-tag', 'privileged-containers', 'host-namespaces'].flatMap(shipped);
const spec = {
  images: [registry, withoutApi].map(({ host }) => `${host}/shop/*`),
  key: key.pem,
  transparencyLog: false,
};
for (const [name, documents] of Object.entries({
  plain,
  signed: [...plain, ...shipped('image-signatures'), attestorOf(spec)],
  scanned: [...plain, ...guideScanPolicy(), attestorOf(spec, 'scans')],
})) {
  await publish(store, name, await encodeBundle({ compiled: compiledOf(documents) }), new Date().toISOString());
  await store.putIfAbsent(
    clusterKey(name),
    toBytes(JSON.stringify({ cluster: 1, channel: name, tokens: [await digestOf(toBytes(TOKEN))] })),
  );
}
const agent = new Agent({ keepAlive: true, ca: listening.certificate });

async function review(cluster, images) {
  const url = `https://127.0.0.1:${listening.port}/v1/clusters/${cluster}/${TOKEN}/validate`;
  const options = { agent, method: 'POST', headers: { 'content-type': 'application/json' } };
  const answer = await json(await new Promise((resolve) => request(url, options, resolve).end(reviewOf(images))));
  if (!answer.response?.allowed) throw new Error(JSON.stringify(answer));
}

const fresh = (length) => Promise.all(Array.from({ length }, async () => (await sign(push(registry), key)).pinned));

/** A signed image under a year of scans of 1 MB. All but the newest share one blob, which saves memory. */
async function scanned(home = registry) {
  const image = await sign(push(home), key, 'bundle', { filedAt: Date.now() - 366 * DAY_MS });
  await sign(image, key, 'bundle', { ...scanOf({ daysAgo: 1, critical: 9, bytes: 1e6 }), copies: 364 });
  return [(await sign(image, key, 'bundle', scanOf({ daysAgo: 0, critical: 0, bytes: 1e6 }))).pinned];
}

/** Each lane is its name, what makes its images, and what is timed. Ratios are to the first. */
async function compare(rounds, lanes) {
  const results = lanes.map(() => ({ times: [], requests: 0 }));
  for (let round = 0; round < rounds; round++) {
    for (const [index, [, prepare, work]] of lanes.entries()) {
      const images = await prepare();
      const [before, start] = [requestCount(), performance.now()];
      await work(images);
      results[index].times.push(performance.now() - start);
      results[index].requests += requestCount() - before;
    }
  }
  const medians = results.map(({ times }) => times.sort((a, b) => a - b)[rounds >> 1]);
  for (const [index, ms] of medians.entries())
    console.log(
      `${lanes[index][0].padEnd(28)}${ms.toFixed(2).padStart(9)} ms ${(ms / medians[0]).toFixed(2).padStart(6)} x ${(results[index].requests / rounds).toFixed().padStart(4)} requests`,
    );
}

try {
  const verify = (images) => review('signed', images);
  const cached = await fresh(1);
  await verify(cached);
  const cachedScanned = await scanned();
  await verify(cachedScanned);
  await compare(sized(5_000, 1), [
    ['without image policies', () => cached, (images) => review('plain', images)],
    ['a cached digest', () => cached, verify],
    ['cached, with 365 scans', () => cachedScanned, verify],
  ]);
  if (cosign) await writeFile(join(cosign.home, 'cosign.pub'), key.pem);
  await compare(sized(9, 1), [
    ['one new image', () => fresh(1), verify],
    ['new, with 365 scans', scanned, verify],
    ['five new images', () => fresh(5), verify],
    [`${PODS} Pods of one new image`, () => fresh(1), (images) => Promise.all(Array(PODS).fill(images).map(verify))],
    ...(cosign ? [['cosign verify', () => fresh(1), ([image]) => cosign.verify(image)]] : []),
  ]);

  const judgeScan = (images) => review('scanned', images);
  const [warm, warmWithoutApi] = [await scanned(), await scanned(withoutApi)];
  for (const images of [warm, warmWithoutApi]) await judgeScan(images);
  await compare(sized(9, 1), [
    ['newest scan of 365, cold', scanned, judgeScan],
    ['  warm', () => warm, judgeScan],
    ['  no referrers API, cold', () => scanned(withoutApi), judgeScan],
    ['  no referrers API, warm', () => warmWithoutApi, judgeScan],
  ]);
} finally {
  agent.destroy();
  await Promise.all([stop(), registry.close(), withoutApi.close(), cosign?.close()]);
}

/** The peak memory of the built Worker under a heap limit, with 300 clusters that have a snapshot of 4.5 MB each. */
import { readFileSync } from 'node:fs';
import pMap from 'p-map';
import {
  type BundleStore,
  createSigningKey,
  factsKey,
  gzip,
  publish,
  readSigningKey,
  signedStore,
  toBytes,
} from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';
import { build, namespace, object, policy, requestOf } from '../support/fixtures/manifests.ts';
import { putCluster, putDocument, review, TOKEN } from '../support/fixtures/served.ts';
import { random } from '../support/random.ts';
import { startLimitedWorker } from './limited-worker.ts';
import { sized } from './size.ts';

const CLUSTERS = sized(300, 2);
const source = random(1);
const word = (): string => (1e8 + source.int(9e8)).toString(36);

/** A list of about so many bytes of JSON. */
function fill<T>(bytes: number, item: (index: number) => T): readonly T[] {
  return Array.from({ length: bytes / (JSON.stringify(item(10_000)).length + 1) }, (_, index) => item(index));
}

/** A Worker that keeps 130 MB, and makes garbage so that V8 collects. The benchmark must notice it. */
const hoarder = (megabyte: string): string => `export default { fetch() {
  globalThis.kept = Array.from({ length: 130 }, () => ${megabyte});
  for (let count = 0; count < 100; count++) globalThis.garbage = new Array(125_000).fill(0.5);
  return new Response('survived');
} }`;

interface Load {
  readonly name: string;
  readonly reviews: number;
  readonly items?: () => readonly unknown[];
  readonly script?: string;
  /** With this, three clusters have snapshots at the limit, whose namespaces have such a note. */
  readonly note?: (index: number) => string;
}

const SMALL_REVIEWS: Load = { name: 'small reviews', reviews: CLUSTERS };

const LOADS: readonly Load[] = [
  { name: 'control: 130 MB of arrays', reviews: 1, script: hoarder('new Array(125_000).fill(0.5)') },
  { name: 'control: 130 MB of buffers', reviews: 1, script: hoarder('new Uint8Array(1e6).fill(1)') },
  SMALL_REVIEWS,
  { name: 'snapshots of 16 MB, with one €', reviews: 12, note: (index) => (index === 0 ? '€' : word()) },
  { name: 'snapshots of 16 MB, with a € in each text', reviews: 12, note: () => `€${word().repeat(160)}` },
  {
    name: 'snapshots of 16 MB, in Cyrillic, Chinese and emoji',
    reviews: 12,
    note: () => `${word()}текст文本😀`.repeat(9),
  },
  { name: '3 MB of long strings', reviews: 48, items: () => fill(3e6, () => word().repeat(160)) },
  { name: '3 MB of small objects', reviews: 48, items: () => fill(3e6, () => ({ name: word(), value: word() })) },
  { name: '3 MB of objects with distinct keys', reviews: 48, items: () => fill(3e6, () => ({ [`f:${word()}`]: {} })) },
  {
    name: '4.5 MB of objects with distinct keys',
    reviews: 16,
    items: () => fill(4.5e6, () => ({ [`field${word()}`]: {} })),
  },
  { name: '3 MB of empty objects', reviews: 48, items: () => fill(3e6, () => ({})) },
  // Go writes six characters for each `<`. An object and its stored version have up to 4.5 MB, which is denied.
  { name: '8 MB of escapes', reviews: 16, items: () => fill(1.38e6, () => '<'.repeat(1_000)) },
  { name: '27 MB of escapes', reviews: 16, items: () => fill(4.5e6, () => '<'.repeat(1_000)) },
];

const LARGE_CLUSTERS = 3;
/** The Worker takes 16 MB. */
const LARGE_BYTES = 15.9e6;

async function putLargeSnapshots(store: BundleStore, time: string, note: (index: number) => string): Promise<void> {
  for (let cluster = 0; cluster < LARGE_CLUSTERS; cluster++) {
    const texts: string[] = [];
    for (let bytes = 0; bytes < LARGE_BYTES; bytes += Buffer.byteLength(texts.at(-1) ?? '') + 1)
      texts.push(
        JSON.stringify(namespace(`n${texts.length}`, { env: 'prod', team: word(), note: note(texts.length) })),
      );

    const text = `{"facts":1,"time":"${time}","namespaces":[${texts}]}`;
    await putCluster(store, `large${cluster}`, [TOKEN], { facts: { source: 'snapshot' } });
    await putDocument(store, factsKey(`large${cluster}`), gzip(toBytes(text)));
  }
}

/** Each load gets a new process, and 16 reviews at a time, each from another cluster. `only` is a part of the names of the loads to run. */
export async function workerMemory(only = ''): Promise<readonly object[]> {
  const signer = await readSigningKey(await createSigningKey());
  const bucket = memoryStore();
  const store = signedStore(bucket, { trusted: [signer.publicKey], signer });
  const time = new Date().toISOString();
  const { bundle } = await build([policy('a', "namespaceObject.metadata.labels.env == 'prod'")]);
  await publish(store, 'stable', bundle, time);
  // Snapshots that are decoded at the same time must not share their strings.
  const snapshots = Array.from({ length: sized(6, 1) }, () => {
    const namespaces = fill(4.5e6, (index) => namespace(`n${index}`, { env: 'prod', team: word(), owner: word() }));
    return gzip(toBytes(JSON.stringify({ facts: 1, time, namespaces })));
  });
  for (let index = 0; index < CLUSTERS; index++) {
    await putCluster(store, `c${index}`, [TOKEN], { facts: { source: 'snapshot' } });
    await store.putIfAbsent(factsKey(`c${index}`), snapshots[index % snapshots.length]);
  }
  const rows: object[] = [];
  for (const { name, reviews, items, note, script = readFileSync('dist/worker/index.mjs', 'utf8') } of sized(LOADS, [
    SMALL_REVIEWS,
  ])) {
    if (!name.includes(only)) continue;
    if (note) await putLargeSnapshots(store, time, note);
    const clusterAt = (index: number): string => (note ? `large${index % LARGE_CLUSTERS}` : `c${index}`);

    const worker = await startLimitedWorker(script, bucket, signer.publicKey);
    // One character beyond Latin-1 doubles the size of a string.
    const body = review(requestOf(object('ConfigMap', 'a', 'n1', { note: '€', items: items?.() }))).replaceAll(
      '<',
      '\\u003c',
    );
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
    const send = (index: number): Promise<string> =>
      fetch(`${worker.url}/v1/clusters/${clusterAt(index)}/${TOKEN}/validate?timeout=30s`, request).then(
        (answer) => answer.text(),
        String,
      );
    const answers = await pMap(Array(reviews).keys(), send, { concurrency: note ? 2 : 16 });
    const decided = answers.filter((answer) => answer.includes('"allowed":true')).length;
    const tooLarge = answers.filter((answer) => /"allowed":false.*"code":413/.test(answer)).length;
    rows.push({ load: name, reviews, decided, 'denied as too large': tooLarge, ...(await worker.stop()) });
    console.error(`${name}: ${answers.find((answer) => !answer.includes('"allowed":true')) ?? 'all decided'}`);
  }
  return rows;
}

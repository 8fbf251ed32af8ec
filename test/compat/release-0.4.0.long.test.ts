/** Store format 5: joined clusters, a rotation, a local copy, an inventory, and the uploads of their Pods. */

import fs from 'node:fs';
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { readSigningKey, signedStore } from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';
import { storeUploads } from './recorded-fleet.ts';
import { testRelease } from './recorded-release.ts';

/**
 * The recording has no private keys. A command would publish again for the new signing key, and call the cluster pending for the new
 * certificate. So the channel gets the signature of this run, and the report its certificate.
 */
async function afterInit({ at, read }) {
  const [bucket, signer] = [memoryStore(), await readSigningKey(read('.postern/signing-key.pem'))];
  const signAgain = async (key, change) => {
    const stored = fs.readFileSync(at(`store/${key}`));
    await signedStore(bucket, { trusted: [], signer }).putIfAbsent(
      key,
      change(stored.subarray(stored.indexOf('\n') + 1)),
    );
    fs.writeFileSync(at(`store/${key}`), (await bucket.get(key)).bytes);
  };
  fs.cpSync(at('store'), at('recorded-store'), { recursive: true });
  const reviews = JSON.parse(read('reviews.json'));
  reviews.publicKey += `,${signer.publicKey}`;
  fs.writeFileSync(at('reviews.json'), JSON.stringify(reviews));
  await signAgain('channels/stable.json', (same) => same);
  await signAgain('probes/prod.json.gz', (bytes) =>
    gzipSync(String(gunzipSync(bytes)).replace(/(?<="caBundle":")[^"]+/g, btoa(read('.postern/tls.crt')))),
  );
}

function more({ postern, json, read, at, serve, verdict, expectRecorded, recorded }) {
  const keysOfProd = (stored) => JSON.parse(stored.split('\n')[1]).keys;
  const tokens = () => Promise.all(['violator, with the first token', 'violator'].map(verdict));

  it('its project for GitOps can be upgraded', async () => {
    const before = read('gitops/postern.yaml');
    expect(await postern('init --upgrade gitops')).toMatchObject({ code: 0 });
    expect([read('gitops/postern.yaml'), fs.existsSync(at('gitops/postern/postern.mjs'))]).toEqual([before, true]);
  });

  it('the records of its local copy are reported', async () => {
    fs.renameSync(at('store'), at('kept-store'));
    fs.renameSync(at('recorded-store'), at('store'));
    await serve(0);
    storeUploads({ at, read });
    expectRecorded('report of edge', (await json('report --cluster edge', [0, 3])).policies);
    fs.rmSync(at('store'), { recursive: true });
    fs.renameSync(at('kept-store'), at('store'));
  });

  it('a sync keeps the settings of its Pods, and both tokens of its rotation', async () => {
    await serve(0);
    const result = await json('sync --allow-stale', [0]);
    expectRecorded('sync', result);
    for (const [cluster, parts] of Object.entries(recorded.manifests)) {
      const folder = `postern-clusters/${cluster}`;
      const files = fs.readdirSync(at(folder), { recursive: true }).filter((name) => name.endsWith('.yaml'));
      const text = files.map((name) => read(`${folder}/${name}`)).join();
      expect(parts.filter((part) => !text.includes(part))).toEqual([]);
    }
    expect(await tokens()).toEqual([false, false]);
  });

  it('the report of its sender ends the first token and key', async () => {
    const [, newKey] = keysOfProd(fs.readFileSync('test/compat/fixtures/0.4.0/store/clusters/prod.json', 'utf8'));
    fs.copyFileSync(at('probe-after-rotation.gz'), at('store/probes/prod.json.gz'));
    await json('sync --allow-stale', [0], recorded.rotatedAfterSeconds / 86_400);
    await serve(0);
    const keys = keysOfProd(read('store/clusters/prod.json'));
    expect([...(await tokens()), keys]).toEqual([404, false, [newKey]]);
  });

  it('its inventory gives the impact of a change', async () => {
    for (const name of ['exceptions', 'tests']) fs.rmSync(at(`policies/${name}.yaml`));
    expectRecorded('impact', (await json('sync --dry-run --impact --allow-stale --allow-deletion', [0, 3])).impact);
  });

  it('it can be rolled back and suspended', async () => {
    expectRecorded('rollback', await json('rollback stable --to 1', [0]));
    expectRecorded('suspend', await json('suspend edge', [0]));
  });
}

await testRelease(
  '0.4.0',
  { 'exception: a true condition': false, 'exception: an image by pattern': true },
  { keepsUrl: true, keepsOldMode: true, afterInit, more },
);

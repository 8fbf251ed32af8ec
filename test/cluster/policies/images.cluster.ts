/** docs/guides/images.md with the real cosign, Debian's docker-registry and an API server. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { openCosign } from '../../runtime/images/cosign.ts';
import { attestorOf, podOf } from '../../support/images/documents.ts';
import { sha256 } from '../../support/images/registry.ts';
import { newKey } from '../../support/images/signing.ts';
import { onPath } from '../../support/missing.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { freePort } from '../harness/cluster.ts';
import { openProject } from '../harness/project.ts';
import { APPLY_MODES } from './applied-pods.ts';

const cosign = onPath('docker-registry') && (await openCosign());
afterAll(() => cosign?.close());

async function startRegistry() {
  const host = `127.0.0.1:${await freePort()}`;
  const settings = join(cosign.home, 'registry.json');
  await writeFile(settings, JSON.stringify({ version: '0.1', storage: { inmemory: {} }, http: { addr: host } }));
  const child = spawn('docker-registry', ['serve', settings], { stdio: 'ignore' });
  onTestFinished(() => void child.kill());
  await vi.waitFor(() => fetch(`http://${host}/v2/`), 60_000);
  const push = async (tag) => {
    const base = `http://${host}/v2/shop/api`;
    const config = JSON.stringify({ os: 'linux', author: tag });
    const upload = (await fetch(`${base}/blobs/uploads/`, { method: 'POST' })).headers.get('location');
    await fetch(`${upload}&digest=${sha256(config)}`, { method: 'PUT', body: config });
    const mediaType = 'application/vnd.oci.image.manifest.v1+json';
    const descriptor = {
      mediaType: 'application/vnd.oci.image.config.v1+json',
      digest: sha256(config),
      size: config.length,
    };
    const body = JSON.stringify({ schemaVersion: 2, mediaType, config: descriptor, layers: [] });
    const { headers } = await fetch(`${base}/manifests/${tag}`, {
      method: 'PUT',
      body,
      headers: { 'content-type': mediaType },
    });
    return `${host}/shop/api:${tag}@${headers.get('docker-content-digest')}`;
  };
  return { host, push, stop: () => child.kill() && once(child, 'exit') };
}

it.skipIf(!cosign)('only signed images run, though the webhooks fail open', async () => {
  const cluster = await borrowCluster();
  onTestFinished(() => cluster.stop());
  const [{ host, push, stop }, { run, write, declare }] = await Promise.all([
    startRegistry(),
    openProject({ prod: cluster }),
    cosign.generateKey(),
  ]);
  const [bundle, legacy, unsigned] = [await push('bundle'), await push('legacy'), await push('unsigned')];
  await cosign.sign(bundle, 'bundle');
  await cosign.sign(legacy, 'legacy');
  expect(cosign.strays).toEqual([]);
  const trust = (key) =>
    write(
      'policies/image-signatures/attestor.yaml',
      JSON.stringify(attestorOf({ images: [`${host}/shop/*`], key, transparencyLog: false })),
    );
  const create = async (name, tags, code) => {
    await write(
      'pod.json',
      JSON.stringify({ ...podOf(tags.map((tag) => `${host}/shop/api:${tag}`)), metadata: { name } }),
    );
    return run("kubectl --context prod create -f pod.json -o jsonpath='{.spec.containers[*].image}'", code);
  };

  await declare({ prod: { failClosed: false } });
  await run('postern add image-signatures image-pinning --deny');
  await trust(await readFile(join(cosign.home, 'cosign.pub'), 'utf8'));
  expect(await run('postern sync')).toContain('would admit unsigned images in prod');
  expect(await create('signed', ['bundle', 'legacy'])).toBe(`${bundle} ${legacy}`);
  for (const [mode, flags] of Object.entries(APPLY_MODES)) {
    await write('again.json', JSON.stringify({ ...podOf([`${host}/shop/api:bundle`]), metadata: { name: mode } }));
    const apply = `kubectl --context prod apply ${flags.join(' ')} -f again.json -o jsonpath='{.spec.containers[*].image}'`;
    expect([await run(apply), await run(apply)]).toEqual([bundle, bundle]);
  }
  const denial = `image ${unsigned} is not verified by attestor image-signatures: it has no signature`;
  expect(await create('mixed', ['bundle', 'unsigned'], 1)).toContain(denial);
  expect(await run(`kubectl --context prod debug signed --image ${host}/shop/api:unsigned`, 1)).toContain(denial);
  expect(await run('postern doctor prod')).toContain(`the function reaches ${host}`);

  await trust(newKey().pem);
  expect(await run('postern sync')).toContain('~ Attestor image-signatures');
  expect(await create('revoked', ['bundle'], 1)).toContain("not made with the attestor's key");

  await stop();
  expect(await create('outage', ['bundle'], 1)).toContain(`${host} cannot be reached`);
  await run('kubectl --context prod label pod signed still=works');
  expect(await run('postern doctor prod', 1)).toContain(`${host} cannot be reached`);
});

/** The fleet of a project on disk, with a kubectl that only prints a kubeconfig. */
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { openFleet } from '#fleet/operations';
import { loadProject } from '#fleet/project';
import { createSigningKey, readSigningKey } from '#runtime/bundle';
import { testIo } from '../../support/fake-io.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

async function fleetWith(cluster) {
  const folder = temporaryFolder('fleet');
  await writeFile(join(folder, 'postern.yaml'), 'store: .\n');
  await writeFile(join(folder, 'kubectl'), `#!/bin/sh\necho '${JSON.stringify({ clusters: [{ cluster }] })}'`, {
    mode: 0o755,
  });
  return openFleet(await loadProject(folder), testIo('', { PATH: folder }));
}

it.each([
  [{ server: 'http://prod.test' }, 'cannot ask http://prod.test'],
  [{ server: 'https://prod.test', 'insecure-skip-tls-verify': true }, 'no certificate-authority-data'],
])('live facts cannot use %j', async (cluster, message) => {
  await expect((await fleetWith(cluster)).cluster('prod').endpoint()).rejects.toThrow(message);
});

it('without a certificate, the function and the API are trusted by public authorities', async () => {
  const fleet = await fleetWith({ server: 'https://prod.test/' });
  expect(await fleet.certificate()).toBeUndefined();
  expect(await fleet.cluster('prod').endpoint()).toEqual({ server: 'https://prod.test' });
});

const R2_TOKEN = '0123456789abcdef'.repeat(2);
const keyOf = (owner, id) => ({ [`${owner}_ACCESS_KEY_ID`]: id, [`${owner}_SECRET_ACCESS_KEY`]: 'secret' });

it.each([
  ['r2://a/b', { ...keyOf('POSTERN_STORE', R2_TOKEN), POSTERN_SIGNING_KEY: '', POSTERN_UNSEALING_KEY: 'key' }, {}],
  ['r2://a/b', { ...keyOf('POSTERN_STORE', R2_TOKEN), ...keyOf('AWS', 'mine') }, keyOf('AWS', 'mine')],
  ['r2://a/b', { ...keyOf('POSTERN_STORE', 'token'), ...keyOf('AWS', 'token') }, {}],
  ['r2://a/b', { ...keyOf('AWS', 'token'), AWS_SESSION_TOKEN: 'of R2' }, {}],
  ['r2://a/b', keyOf('AWS', 'ASIAMINE'), keyOf('AWS', 'ASIAMINE')],
  ['s3://b', keyOf('AWS', 'mine'), keyOf('AWS', 'mine')],
  ['s3://b', keyOf('AWS', R2_TOKEN), {}],
])('with the store %s and %j, kubectl gets %j', async (store, given, expected) => {
  const folder = temporaryFolder('fleet');
  const { publicKey } = await readSigningKey(await createSigningKey());
  await writeFile(join(folder, 'postern.yaml'), JSON.stringify({ store, publicKeys: [publicKey] }));
  await writeFile(join(folder, 'kubectl'), `#!/bin/sh\n/usr/bin/env > ${folder}/seen; echo {}`, { mode: 0o755 });
  const io = testIo('', { PATH: folder, AWS_PROFILE: 'eks', ...given });
  const cluster = (await openFleet(await loadProject(folder), io)).cluster('prod');
  const query = { resource: 'namespaces' };
  for (const call of [() => cluster.list(query), () => cluster.watch(query, () => undefined)]) {
    await call();
    const seen = [...(await readFile(join(folder, 'seen'), 'utf8')).matchAll(/^((?:AWS|POSTERN)_\w+)=(.*)/gm)];
    expect(Object.fromEntries(seen.map((one) => one.slice(1)))).toEqual({ AWS_PROFILE: 'eks', ...expected });
    await rm(join(folder, 'seen'));
  }
});

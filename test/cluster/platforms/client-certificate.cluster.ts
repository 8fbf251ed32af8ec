/** "Client certificates" of docs/deploy/in-cluster.md, with the files of that page and two real API servers. */

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, inject, it, onTestFinished } from 'vitest';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { mutation, policy } from '../../support/fixtures/manifests.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { freePort, startCluster } from '../harness/cluster.ts';
import { listOf, openShell } from '../harness/project.ts';

it('only an API server with the certificate gets verdicts', async () => {
  const folder = temporaryFolder('client');
  const host = `127.0.0.1:${await freePort()}`;
  const [, section] = (await readFile('docs/deploy/in-cluster.md', 'utf8')).split('## Client certificates');
  const [admission, kubeconfig] = [...section.matchAll(/```yaml\n(.*?)```/gs)].map(([, text]) =>
    text.replaceAll('/etc/kubernetes/postern', folder).replace('postern.example.com:8443', host),
  );
  const { cert, key } = await selfSigned(['kube-apiserver'], Date.now());
  for (const [name, text] of Object.entries({ admission, kubeconfig, 'client.crt': cert, 'client.key': key }))
    await writeFile(join(folder, name), text);
  const prod = await startCluster(inject('programs'), { 'admission-control-config-file': join(folder, 'admission') });
  onTestFinished(prod.stop);
  const plain = await borrowCluster();
  onTestFinished(plain.stop);

  const shell = await openShell({ prod, plain });
  const { run, start, write } = shell;
  await run(`postern init fleet --url https://${host} && rm -r fleet/policies`);
  shell.cwd = join(shell.cwd, 'fleet');
  await write('policies/all.json', listOf([policy('maps'), mutation('mark')]));
  const stop = await start('postern serve');
  await run('postern publish && postern connect plain --context plain --fail-closed');
  await run('kubectl --context plain apply -f plain-webhooks.yaml');
  await stop();

  await start(`env POSTERN_TLS_CLIENT_CA=${folder}/client.crt postern serve`);
  await run('postern connect prod --context prod --fail-closed && kubectl --context prod apply -f prod-webhooks.yaml');
  const create = (cluster, name) =>
    cluster.kubectl(['create', 'configmap', name, '--dry-run=server', '-o=yaml']).catch(String);
  await expect.poll(() => create(prod, 'bad'), { timeout: 60_000 }).toContain("ValidatingAdmissionPolicy 'maps'");
  expect(await create(prod, 'good')).toContain('mark: x');
  await run('postern doctor prod');
  expect(await create(plain, 'good')).toContain('failed calling webhook');
  expect(await run('postern doctor plain', 1)).toContain('client certificate');
});

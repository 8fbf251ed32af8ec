/** A starter project whose function a test can stop, and the verdicts that the API server then gives. */
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { borrowCluster } from '../harness/borrow.ts';
import { freePort } from '../harness/cluster.ts';
import { openShell } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';

export const pod = (name, namespace = 'default') => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace },
  spec: { containers: [{ name: 'app', image: 'app:1' }] },
});

const DRY_RUN = ['create', '--dry-run=server', '-o', 'json', '-f', '-'];
export const create = async (cluster, object) => JSON.parse(await cluster.kubectl(DRY_RUN, JSON.stringify(object)));

function verdictOf(cluster, object) {
  return create(cluster, object).then(
    () => 'admitted',
    ({ message }) => (/failed calling webhook/.test(message) ? 'refused' : /denied/.test(message) ? 'denied' : message),
  );
}

/** Waits until the API server gives these verdicts. */
export function expectVerdicts(cluster, objects, expected) {
  return soon(async () => expect(await Promise.all(objects.map((one) => verdictOf(cluster, one)))).toEqual(expected));
}

export async function borrow() {
  const cluster = await borrowCluster();
  onTestFinished(() => cluster.stop());
  return cluster;
}

/** Makes the starter project, and runs its function on Node. */
export async function startOnNode(cluster, flags = '--context prod', postern = 'postern') {
  const shell = await openShell({ prod: cluster });
  await shell.run(`${postern} init fleet --url https://127.0.0.1:${await freePort()} ${flags}`);
  shell.cwd = join(shell.cwd, 'fleet');
  return { ...shell, stopFunction: await shell.start(`${postern} serve`) };
}

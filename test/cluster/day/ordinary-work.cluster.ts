/**
 * A day in a cluster that has all shipped policies on Deny, behind the function, beside Kubernetes' own controllers.
 * Ordinary work ends as it does without policies, or the README of the policy names the case. No data is lost.
 */
import { existsSync, readFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';
import { connect } from '../../compiler/webhook/api-client.ts';
import { condaPrograms } from '../../support/conda.ts';
import { exception } from '../../support/fixtures/manifests.ts';
import { CONTROLLERS_VERSION, startWithControllers } from '../harness/controllers.ts';
import { listOf, openProject } from '../harness/project.ts';
import { programsOf } from '../harness/releases.ts';
import { soon } from '../harness/soon.ts';
import { startKubelet } from './kubelet.ts';
import { NETWORK_POLICY } from './objects.ts';
import { EXCEPTED, STORIES } from './stories.ts';
import { teamIn } from './team.ts';

const helm = await condaPrograms('kubernetes-helm=4.2.0');

const EXCEPTION = exception('host-network', {
  policies: ['host-namespaces', 'pod-security-baseline', 'pod-security-restricted', 'storage-sizes'],
  namespaces: ['team-*'],
  objects: EXCEPTED,
  expires: '2099-03-31',
});

const outcomeOf = (work) => work.then(() => 'passes', String);

/** A volume with data on this machine, and its claim. Resolves to the path of the data. */
async function createDisk(cluster, folder, name, labels) {
  const path = await mkdtemp(join(folder, 'disk-'));
  await writeFile(join(path, 'orders'), 'rows');

  const common = { accessModes: ['ReadWriteOnce'], storageClassName: 'disks' };
  const size = { storage: '1Gi' };
  const volume = { ...common, capacity: size, persistentVolumeReclaimPolicy: 'Delete', hostPath: { path } };
  const claim = { ...common, resources: { requests: size }, volumeName: name };
  const objects = [
    { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name, labels }, spec: volume },
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name }, spec: claim },
  ];
  await cluster.kubectl(['create', '-f', '-'], listOf(objects));
  return join(path, 'orders');
}

it.skipIf(!helm || !(await programsOf(CONTROLLERS_VERSION)))('a day in a cluster', async () => {
  const cluster = await startWithControllers(
    {},
    { 'horizontal-pod-autoscaler-sync-period': '2s', 'pvclaimbinder-sync-period': '2s' },
  );
  const client = connect({ url: cluster.url, token: 'admin' });
  // The controller erases a hostPath only below /tmp.
  const folder = await mkdtemp('/tmp/postern-day-');
  const stopKubelet = startKubelet(client);
  onTestFinished(async () => {
    await stopKubelet();
    client.close();
    await cluster.stop();
    await rm(folder, { recursive: true });
  });
  const kubectl = (line) => cluster.kubectl(line.split(' '));

  // Yesterday, without policies.
  const tools = { cluster, client, helm: join(helm, 'helm'), folder };
  const stories = Object.entries(STORIES).map(([name, story], index) => ({
    ...story,
    name,
    teams: [teamIn(`free-${index}`, tools), teamIn(`team-${index}`, tools)],
  }));
  await client.create('api/v1/nodes', { metadata: { name: 'one', labels: { 'node-pool': 'web' } } });
  for (const { teams, before } of stories) {
    for (const team of teams) {
      await team.open();
      await team.create(NETWORK_POLICY);
      await before?.(team);
    }
  }
  const kept = await createDisk(cluster, folder, 'kept', { 'deletion-protection': 'true' });
  const scratch = await createDisk(cluster, folder, 'scratch', {});
  await kubectl('wait --for jsonpath={.status.phase}=Bound --timeout 4m pvc --all');

  const project = await openProject({ prod: cluster });
  const settings = { prefilter: true, failClosed: true, facts: 'live', timeoutSeconds: 25 };
  await project.declare({ prod: { ...settings, excludedNamespaces: ['kube-system', 'kube-node-lease', 'free-*'] } });
  await project.setPolicies(EXCEPTION);
  await project.run(`postern add --deny ${SHIPPED_NAMES.join(' ')} && postern sync`);

  // The teams work at the same time.
  const told = stories.map(async ({ name, teams, day, stoppedBy: [policy, words] = [] }) => {
    const [without, withPolicies] = await Promise.all(teams.map((team) => outcomeOf(day(team))));
    expect.soft(without, name).toBe('passes');
    expect.soft(withPolicies, name).toContain(policy ? `Policy '${policy}' with binding` : 'passes');
    if (policy) expect.soft(readFileSync(`policies/${policy}/README.md`, 'utf8'), name).toContain(words);
  });
  await Promise.all(told);

  // Somebody deletes two claims. Kubernetes erases the disk of one, and the protected volume keeps its own.
  await kubectl('delete pvc kept');
  await kubectl('delete pvc scratch');
  await soon(() => expect(existsSync(scratch)).toBe(false));
  await kubectl('patch pv kept --type merge --patch {"spec":{"persistentVolumeReclaimPolicy":"Retain"}}');
  await kubectl('wait --for jsonpath={.status.phase}=Released --timeout 4m pv/kept');
  expect.soft(existsSync(kept), 'the data of the protected volume').toBe(true);

  // No role for people, bound for the whole cluster or aggregated, lets its user read all Secrets.
  await outcomeOf(
    kubectl('create clusterrole all --aggregation-rule rbac.authorization.k8s.io/aggregate-to-edit=true'),
  );
  for (const role of ['cluster-admin', 'admin', 'edit', 'all', 'view'])
    await outcomeOf(kubectl(`create clusterrolebinding jane-${role} --clusterrole ${role} --user jane`));
  await soon(() => kubectl('auth can-i list pods --all-namespaces --as jane'));
  await expect(kubectl('get secrets --all-namespaces --as jane')).rejects.toThrow('Forbidden');
});

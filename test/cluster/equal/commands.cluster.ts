/** Commands that meet an API server which is starting tell the truth or give up, and change nothing. */
import { expect, it, onTestFinished } from 'vitest';
import { NATIVE, policy } from '../../support/fixtures/manifests.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { listOf, openProject } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';
import { startStartingServer } from './starting-server.ts';

const CLASS = { apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', metadata: { name: 'limit' }, value: 10 };
const BY_PARAM = policy('short', 'size(object.metadata.name) < params.value', {
  spec: { paramKind: { apiVersion: CLASS.apiVersion, kind: CLASS.kind } },
  binding: { paramRef: { name: 'limit', parameterNotFoundAction: 'Deny' } },
});
const OF_CLASSES = policy('low', 'object.value < 5', {
  spec: {
    matchConstraints: {
      resourceRules: [
        {
          apiGroups: ['scheduling.k8s.io'],
          apiVersions: ['v1'],
          operations: ['CREATE'],
          resources: ['priorityclasses'],
        },
      ],
    },
  },
});

it('sync, status, doctor, the audit and a push of facts believe no incomplete discovery', async () => {
  const cluster = await borrowCluster();
  onTestFinished(() => cluster.stop());
  const front = await startStartingServer(cluster, 'scheduling.k8s.io');
  const project = await openProject({ prod: { ...cluster, ...front } });
  await cluster.kubectl(['create', '-f', '-'], listOf([CLASS]));
  await project.setPolicies(BY_PARAM, OF_CLASSES, policy('copied', undefined, NATIVE));
  await project.declare({ prod: { facts: 'snapshot', timeoutSeconds: 25 } });
  await project.run('postern sync && postern status');

  const installed = () =>
    cluster.kubectl([
      'get',
      'validatingwebhookconfigurations,validatingadmissionpolicybindings,clusterroles',
      '-o=custom-columns=:metadata.name,:metadata.resourceVersion',
    ]);
  const before = await installed();
  expect(await project.run('postern check --context prod', 1)).toContain('PriorityClass limit');

  // kubectl caches discovery, and would not ask.
  await project.run('rm -rf ~/.kube');
  front.setStarting(true);
  await project.run('postern facts push prod && postern sync');
  // No sender runs here, which `doctor` reports as a failure.
  const diagnosis = await project.run('postern status && postern doctor', 1);
  expect(diagnosis).toContain('no sender renews');
  expect(diagnosis).not.toMatch(/not serve|missing/);
  expect(await project.run('postern check --context prod', 2)).toContain('still starting');

  await soon(() => cluster.kubectl(['create', 'configmap', 'cart', '--dry-run=server']));
  expect(await installed()).toBe(before);
});

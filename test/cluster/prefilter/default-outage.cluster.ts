/** What an outage does to a project that sets nothing, on each platform and on old clusters. */
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startLambdaHost } from '../../hosts/lambda.ts';
import { lambdaRuntime } from '../../hosts/lambda-runtime.ts';
import { startWorkerHost } from '../../hosts/worker.ts';
import { policy } from '../../support/fixtures/manifests.ts';
import { listOf, openShell } from '../harness/project.ts';
import { programsOf, startVersion } from '../harness/releases.ts';
import { borrow, create, expectVerdicts, pod, startOnNode } from './outage-project.ts';

const NO_BAD_PODS = policy('no-bad-pods', "object.metadata.name != 'bad'", { resources: ['pods'] });

const SETTINGS = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'bad' } };

/** Makes the starter project, and deploys the built function on a host. */
async function startOnHost(cluster, host) {
  onTestFinished(() => host.stop());
  const shell = await openShell({ prod: cluster });
  const exports = Object.entries(host.storeVariables).map(([name, value]) => `export ${name}='${value}'\n`);
  const run = (script, code) => shell.run(`${exports.join('')}${script}`, code);

  await run(`postern init fleet --context prod --url ${host.url} --store ${host.storeAddress}`);
  shell.cwd = join(shell.cwd, 'fleet');
  await shell.write('tls.crt', host.certificate);
  const [POSTERN_PUBLIC_KEYS] = /ed25519:[\w-]+/.exec(
    await run('echo "certificate: tls.crt" | cat >> postern.yaml; cat postern.yaml'),
  );
  await host.deploy({ POSTERN_PUBLIC_KEYS, POSTERN_REFRESH_SECONDS: '1' });
  return { ...shell, run, stopFunction: () => Object.assign(host, { isDown: true }) };
}

const PLATFORMS = {
  Node: (cluster) => startOnNode(cluster),
  workerd: async (cluster) => startOnHost(cluster, await startWorkerHost({ isolates: 1 })),
  Lambda: async (cluster) => startOnHost(cluster, await startLambdaHost({ provisioned: 1 })),
};

it.for(Object.keys(PLATFORMS))(
  'on %s, an outage stores nothing that a policy would deny or patch, and admits the rest',
  async (platform, { skip }) => {
    skip(platform === 'Lambda' && !(await lambdaRuntime()), "needs Lambda's runtime");
    const cluster = await borrow();
    await cluster.kubectl(['create', 'namespace', 'postern']);
    const project = await PLATFORMS[platform](cluster);
    await project.write('policies/own.json', listOf(NO_BAD_PODS));
    await project.run('postern add secure-defaults && postern sync');

    const { spec } = await create(cluster, pod('plain'));
    const hardened = (name) => ({ ...pod(name), spec });
    expect(spec.containers[0].securityContext.allowPrivilegeEscalation).toBe(false);
    const objects = [hardened('bad'), pod('bad', 'postern'), pod('plain'), hardened('good'), SETTINGS];
    await expectVerdicts(cluster, objects, ['denied', 'denied', 'admitted', 'admitted', 'admitted']);

    await project.stopFunction();
    await expectVerdicts(cluster, objects, ['refused', 'admitted', 'refused', 'admitted', 'admitted']);

    await project.run('postern suspend prod');
    await expectVerdicts(cluster, objects, Array(5).fill('admitted'));
  },
);

it.for(['1.25', '1.29'])('on %s, only a Deny binding makes an outage refuse anything', async (version, { skip }) => {
  skip(!(await programsOf(version)), 'needs micromamba');
  const cluster = await startVersion(version);
  await cluster.kubectl(['create', 'namespace', 'postern']);
  onTestFinished(cluster.stop);
  const project = await startOnNode(cluster);
  const objects = [SETTINGS, pod('plain'), { ...SETTINGS, metadata: { name: 'bad', namespace: 'postern' } }];

  await project.run('postern sync');
  await project.stopFunction();
  await expectVerdicts(cluster, objects, ['admitted', 'admitted', 'admitted']);

  const stopFunction = await project.start('postern serve');
  await project.write('policies/own.json', listOf(policy('no-bad-maps')));
  await project.run('postern sync');
  await expectVerdicts(cluster, objects, ['denied', 'admitted', 'denied']);
  await stopFunction();
  await expectVerdicts(cluster, objects, ['refused', 'admitted', 'admitted']);
});

it('`connect` closes a cluster, and the runbook opens it while the function is down', async () => {
  const cluster = await borrow();
  const project = await startOnNode(cluster, '');
  const apply = () => project.run('kubectl --context prod apply -f prod-webhooks.yaml');
  const objects = [pod('bad'), pod('good'), SETTINGS];

  await project.write('policies/own.json', listOf(NO_BAD_PODS));
  expect(await project.run('postern publish && postern connect prod')).toContain('delete -f prod-webhooks.yaml');
  await apply();
  await expectVerdicts(cluster, objects, ['denied', 'admitted', 'admitted']);

  await project.write('good.json', JSON.stringify(pod('good')));
  expect(await project.run('postern check --outage good.json', 1)).toContain('without a prefilter');

  // Without a prefilter, a changed expression needs no new webhooks.
  await project.run(`sed -i "s/'bad'/'good'/" policies/own.json && postern publish`);
  await expectVerdicts(cluster, objects, ['admitted', 'denied', 'admitted']);

  await project.stopFunction();
  await expectVerdicts(cluster, objects, ['refused', 'refused', 'admitted']);

  await project.run('postern suspend prod');
  await expectVerdicts(cluster, objects, ['admitted', 'admitted', 'admitted']);
  await apply();
  await expectVerdicts(cluster, objects, ['refused', 'refused', 'admitted']);

  await project.run('postern connect prod --fail-open', 3);
  await apply();
  await expectVerdicts(cluster, objects, ['admitted', 'admitted', 'admitted']);
});

it('the runbook opens a cluster of `connect` that has a prefilter, and gives it the prefilter back', async () => {
  const cluster = await borrow();
  const project = await startOnNode(cluster, '');
  const apply = () => project.run('kubectl --context prod apply -f prod-webhooks.yaml');
  const setPrefilter = (value) => project.run(`sed -i 's/^prefilter: .*/prefilter: ${value}/' postern.yaml`);
  const objects = [pod('bad'), pod('good')];

  await project.write('policies/own.json', listOf(NO_BAD_PODS));
  await project.run('echo "prefilter: true" >> postern.yaml && postern publish && postern connect prod');
  await apply();
  await project.stopFunction();
  await expectVerdicts(cluster, objects, ['refused', 'admitted']);

  await setPrefilter(false);
  await project.run('postern connect prod --fail-open', 3);
  await apply();
  await expectVerdicts(cluster, objects, ['admitted', 'admitted']);

  const stopFunction = await project.start('postern serve');
  await setPrefilter(true);
  await project.run('postern connect prod --fail-closed');
  await apply();
  await stopFunction();
  await expectVerdicts(cluster, objects, ['refused', 'admitted']);
});

/** The steps that `postern init` prints for a server in a cluster, with real helm and a real API server. No kubelet runs the Pods. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, inject, it, onTestFinished } from 'vitest';
import { readSettings } from '#runtime/settings';
import { readPublicKeys } from '#runtime/settings/trusted-store.ts';
import { condaPrograms } from '../conda.ts';
import { runIn } from '../fleet/scaffold/packaged.ts';
import { startCluster } from './cluster.ts';

const helm = await condaPrograms('kubernetes-helm=4.2.0');

it.skipIf(!helm)('the chart installs, upgrades and uninstalls', async () => {
  const cluster = await startCluster(inject('programs'));
  const folder = await mkdtemp(join(tmpdir(), 'postern-chart-'));
  onTestFinished(() => Promise.all([cluster.stop(), rm(folder, { recursive: true })]));
  const PATH = `${helm}:${inject('programs')}:${process.env.PATH}`;
  const sh = (line) =>
    runIn(folder, ['sh', '-c', line], { PATH, KUBECONFIG: cluster.kubeconfig, IMAGE: 'example.com/postern:1' });
  const printed = await sh(`'${resolve('dist/postern.mjs')}' init . --store s3://bundles --url https://gate.infra.svc`);
  const steps = printed.replace(' --wait', '').match(/^ {2}(kubectl|helm) .*/gm);
  const install = steps.at(-1);
  await sh('helm lint --strict postern/chart -f values.yaml --set image="$IMAGE"');
  for (const step of steps) await sh(step);
  await sh(
    `${install} --set tls.clientCaConfigMap=ca --set registryCaConfigMap=registry --set 'clusters={prod,dev}' --set env.POSTERN_THREADS=2`,
  );
  await sh('helm get manifest -n infra gate | kubectl apply --dry-run=server --validate=strict -f -');

  const get = async (what) => JSON.parse(await sh(`kubectl -n infra get ${what} -o json`));
  const { metadata, spec } = (await get('deployment/gate')).spec.template;
  const [{ env, volumeMounts }] = spec.containers;
  const variables = Object.fromEntries(env.map(({ name, value }) => [name, value]));
  expect(readSettings(variables)).toMatchObject({ clusters: ['prod', 'dev'], statusTokens: [expect.any(String)] });
  expect(readPublicKeys(variables)).toHaveLength(1);
  expect(variables).toMatchObject({ POSTERN_STORE: 's3://bundles', POSTERN_TLS_CLIENT_CA: '/client-ca/ca.crt' });
  expect(variables.NODE_EXTRA_CA_CERTS).toBe('/registry-ca/ca.crt');
  expect(spec.volumes.at(-1)).toMatchObject({ name: 'registry-ca', configMap: { name: 'registry' } });
  expect(spec.enableServiceLinks).toBe(false);
  expect((await get('service/gate')).spec.selector).toEqual(metadata.labels);
  expect(volumeMounts[1]).toMatchObject({ name: spec.volumes[1].name, mountPath: variables.POSTERN_SECRETS_DIR });
  expect((await get(`secret/${spec.volumes[1].secret.secretName}`)).data).toHaveProperty('POSTERN_UNSEALING_KEY');
  expect((await get(`secret/${spec.volumes[0].secret.secretName}`)).type).toBe('kubernetes.io/tls');

  await sh('kubectl label namespace infra pod-security.kubernetes.io/enforce=restricted');
  const pod = JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'one', namespace: 'infra' }, spec });
  expect(await cluster.kubectl(['create', '--dry-run=server', '-f', '-'], pod)).toContain('created');

  await expect(sh(`${install} --set env.POSTERN_UNSEALING_KEY=x`)).rejects.toThrow('is a secret');
  await expect(sh(`${install} --set store=`)).rejects.toThrow('set `store`');
  await sh('helm uninstall -n infra gate');
  expect((await get('deployments,services,poddisruptionbudgets')).items).toEqual([]);
});

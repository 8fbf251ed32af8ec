/** What the printed roles forbid, and a sender with its own access to the bucket. The test plays the kubelet and the controllers. */

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { NATIVE, object, policy, withParam } from '../../support/fixtures/manifests.ts';
import { startS3Double } from '../../support/s3-double.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { openProject } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';

const clusters = {};
beforeAll(async () => {
  clusters.prod = await borrowCluster();
  await kubectl('create configmap names --from-literal=bad=bad');
});
afterAll(() => clusters.prod?.stop());

const kubectl = (line, input) => clusters.prod.kubectl(line.split(' '), input);
const get = async (what) => JSON.parse(await kubectl(`-n postern get ${what} -o json`));
const reading = (more) =>
  policy('names', 'object.metadata.name != params.data.bad', {
    ...withParam({ name: 'names', namespace: 'default' }),
    resources: ['pods'],
    ...more,
  });
const assignments = (variables) =>
  Object.entries(variables)
    .map(([name, value]) => `${name}='${value}'`)
    .join(' ');

it('sync deploys a sender, and doctor fails until that is ready', async () => {
  const s3 = await startS3Double();
  onTestFinished(() => s3.close());
  const { run, start, write, declare, setPolicies, stopFunction, cwd } = await openProject(clusters);
  await stopFunction();
  await declare({ prod: { facts: 'snapshot', failClosed: true, credentials: [] } });
  await setPolicies(reading());
  await run(`sed -i 's|^store:.*|store: s3://${s3.bucket}|' postern.yaml`);
  const { accessKeyId, secretAccessKey } = s3.credentials;
  const endpoint = { AWS_ENDPOINT_URL: s3.endpoint, AWS_EC2_METADATA_DISABLED: 'true' };
  const key = { POSTERN_STORE_ACCESS_KEY_ID: accessKeyId, POSTERN_STORE_SECRET_ACCESS_KEY: secretAccessKey };
  const env = `env ${assignments({ ...endpoint, ...key, AWS_REGION: s3.region })}`;
  await start(`${env} postern serve`);

  await run('kubectl config use-context prod');
  await run("echo 'image: example.com/postern:1' >> postern.yaml");
  await kubectl('create namespace postern');
  const literals = Object.entries({ ...key, AWS_REGION: s3.region }).map((pair) => `--from-literal=${pair.join('=')}`);
  await kubectl(`-n postern create secret generic postern-store ${literals.join(' ')}`);
  await run(`${env} postern sync`);
  expect(await run(`${env} postern doctor prod`, 1)).toMatch(/FAIL +sender: .*not ready/);

  const { metadata, spec } = await get('deployment/postern-facts');
  const pod = { ...object('Pod', 'sender', 'postern'), spec: spec.template.spec };
  expect(JSON.stringify(pod)).not.toContain('runAsUser');
  await kubectl('label namespace postern pod-security.kubernetes.io/enforce=restricted');
  await kubectl('create --dry-run=server -f -', JSON.stringify(pod));

  const [container] = JSON.parse(
    JSON.stringify(pod.spec.containers)
      .replace(/(?<=["=])\/(project|tmp)\b/g, `${cwd}/pod`)
      .replace('/postern/postern.mjs', resolve('dist/postern.mjs')),
  );
  const secret = async (name) =>
    Object.fromEntries(Object.entries((await get(`secret/${name}`)).data).map(([one, value]) => [one, atob(value)]));
  const variables = await secret(container.envFrom[0].secretRef.name);
  for (const { name, value, valueFrom } of container.env)
    variables[name] = value ?? (await secret(valueFrom.secretKeyRef.name))[valueFrom.secretKeyRef.key];
  await write('pod/postern.yaml', (await get('configmap/postern-facts')).data['postern.yaml']);
  await run(`kubectl config view --raw > pod/kubeconfig
    kubectl --kubeconfig pod/kubeconfig config set-credentials admin --token "$(kubectl -n postern create token postern-facts)"`);
  const inPod = `env ${assignments({ ...endpoint, ...variables, KUBECONFIG: join(cwd, 'pod/kubeconfig') })}`;
  await start(`${inPod} ${container.command.join(' ')}`);
  const { command: probe } = container.readinessProbe.exec;
  await soon(() => run(probe.map((word) => `'${word}'`).join(' ')));
  const status = { observedGeneration: metadata.generation, replicas: 1, updatedReplicas: 1, readyReplicas: 1 };
  await kubectl(
    `-n postern patch deployment postern-facts --subresource=status --type=merge -p ${JSON.stringify({ status })}`,
  );
  expect(await run(`${env} postern doctor prod`)).toMatch(/ok +sender/);

  s3.always = 'denied';
  await kubectl('label configmap names changed=yes');
  await soon(() => expect(existsSync(probe.at(-1))).toBe(false));
  s3.always = undefined;
  await run(`${env} postern disconnect prod --uninstall`);
});

it('the roles renew a token, and allow no more than their jobs need', async () => {
  const { run, declare, setPolicies } = await openProject(clusters);
  const verdict = () => kubectl('run bad --image=a:1 --dry-run=server').catch(({ message }) => message);
  await declare({ prod: { facts: 'live' } });
  await setPolicies(
    reading(),
    policy('native', 'params != null', { ...NATIVE, ...withParam({ name: 'default' }, 'Namespace') }),
  );
  await run('postern sync');
  expect(await run('postern sync --dry-run')).toContain('0 to change');

  // An account of the same name has another uid, so the tokens of the old one end.
  const account = await get('serviceaccount/postern-facts');
  await kubectl('-n postern delete serviceaccount postern-facts');
  const { name, namespace, annotations } = account.metadata;
  await kubectl('create -f -', JSON.stringify({ ...account, metadata: { name, namespace, annotations } }));
  await soon(async () => expect(await verdict()).toContain('the function may not read'));
  expect(await run('postern sync')).toContain('renew the credentials');
  expect(await verdict()).toContain('denied request');

  const allowed = (job, what) =>
    kubectl(`auth can-i ${what} --as=ci --as-group=postern-${job}`).then(
      () => [`${job}: ${what}`],
      () => [],
    );
  const others = [
    'get secret/x',
    'list secrets -n postern',
    'get secret/postern-store -n postern',
    'list configmaps',
    'create pods',
  ];
  const wider = [
    'escalate clusterroles',
    'bind clusterroles',
    'patch clusterrole/admin',
    'patch validatingwebhookconfiguration/x',
  ];
  const found = [];
  for (const what of [...others, ...wider]) found.push(...(await allowed('sync', what)));
  for (const what of ['get secret/postern-facts -n postern', 'patch validatingwebhookconfiguration/postern'])
    for (const job of ['plan', 'sync']) found.push(...(await allowed(job, what)));
  expect(found).toEqual([
    'sync: get secret/postern-facts -n postern',
    'sync: patch validatingwebhookconfiguration/postern',
  ]);
});

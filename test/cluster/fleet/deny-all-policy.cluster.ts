import { afterAll, beforeAll, expect, inject, it } from 'vitest';
import { kubectlClient } from '#cluster-client';
import { testIo } from '../../support/fake-io.ts';
import { exception, NATIVE, NOT_BAD, namespace, object, policy, withParam } from '../../support/fixtures/manifests.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { listOf, openProject } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';

const clusters = {};
beforeAll(async () => {
  clusters.prod = await borrowCluster();
  await clusters.prod.kubectl(['create', '-f', '-'], listOf([namespace('team-1999')]));
});
afterAll(() => clusters.prod?.stop());

const answer = (...sent) =>
  clusters.prod
    .kubectl(['create', '--dry-run=server', '-f', '-'], JSON.stringify(object(...sent)))
    .catch(({ message }) => message);
const answersSoon = (sent, pattern) => soon(async () => expect(await answer(...sent)).toMatch(pattern));

it('a native policy that denies everything blocks neither a sync nor the ways out', async () => {
  const { run, start, declare, setPolicies, stopFunction } = await openProject(clusters);
  const resourceRules = [
    {
      apiGroups: ['*'],
      apiVersions: ['*'],
      operations: ['*'],
      resources: ['configmaps', 'ingressclasses', 'validatingwebhookconfigurations'],
    },
  ];
  await setPolicies(policy('all', 'false', { ...NATIVE, spec: { matchConstraints: { resourceRules } } }));
  for (const failClosed of [false, true]) {
    await declare({ prod: { failClosed } });
    await run('postern sync');
    await answersSoon(['ConfigMap', 'postern'], /denied request/);
  }
  await stopFunction();
  await run('mkdir ../bare && cp postern.yaml ../bare && postern suspend --all -C ../bare');
  await answersSoon(['ConfigMap', 'a'], /created/);
  expect(await run('postern status', 1)).toMatch(/admits requests +suspended/);
  await start('postern serve');
  await run('postern sync && postern status');
  await answersSoon(['ConfigMap', 'a'], /denied request/);
  await run('postern disconnect prod --uninstall');
  expect(
    await clusters.prod.kubectl(['get', 'validatingwebhookconfigurations,validatingadmissionpolicies', '-o=name']),
  ).toBe('');
});

it('native copies hold their params, and 2,000 exceptions', async () => {
  const { run, declare, setPolicies, stopFunction } = await openProject(clusters);
  const { spec, binding } = withParam({ selector: { matchLabels: { a: 'b' } }, namespace: 'absent' });
  const everywhere = {
    matchConditions: [{ name: 'c', expression: 'has(params.data.bad) // a comment' }],
    variables: [{ name: 'bad', expression: "params.?data.bad.orValue('')" }],
    validations: [
      {
        expression: 'object.metadata.name != variables.bad',
        messageExpression: "'by ' + params.metadata.name + params.data.text",
      },
    ],
    auditAnnotations: [{ key: 'k', valueExpression: 'string(params.kind)' }],
  };
  await declare({ prod: {} });
  await setPolicies(
    policy('maps', '', { ...NATIVE, binding, spec: { ...spec, ...everywhere } }),
    ['one', 'two'].map((bad) =>
      object('ConfigMap', bad, 'absent', { labels: { a: 'b' }, data: { bad, text: ' "é\\' } }),
    ),
    policy('secrets', NOT_BAD, { ...NATIVE, resources: ['secrets'] }),
    Array.from({ length: 2_000 }, (_, index) =>
      exception(`e${index}`, {
        policies: ['secrets'],
        namespaces: [`team-${index}`],
        objects: [{ kind: 'Secret', name: 'bad' }],
        expires: '2099-01-01',
      }),
    ),
  );
  await run('postern sync && postern status');
  await stopFunction();
  for (const name of ['one', 'two']) await answersSoon(['ConfigMap', name], `denied request: by ${name} "é\\`);
  await answersSoon(['Secret', 'bad'], /denied request/);
  for (const sent of [
    ['ConfigMap', 'good'],
    ['Secret', 'good'],
    ['Secret', 'bad', 'team-1999'],
  ])
    expect(await answer(...sent)).toContain('created');
});

it('a write with an old resourceVersion fails, whoever has changed the object', async () => {
  const { kubeconfig, kubectl } = clusters.prod;
  const client = kubectlClient(
    testIo('', { KUBECONFIG: kubeconfig, KUBECACHEDIR: `${kubeconfig}.cache`, PATH: inject('programs') }),
    'prod',
  );
  const version = () => kubectl(['get', 'configmap', 'c', '-o=jsonpath={.metadata.resourceVersion}']);
  const apply = (resourceVersion, a) =>
    client.apply([object('ConfigMap', 'c', 'default', { resourceVersion, data: { a } })]);
  await kubectl(['create', 'configmap', 'c', '--from-literal=a=0']);
  const first = await version();
  await apply(first, '1');
  await expect(apply(first, '2')).rejects.toThrow('modified');
  const second = await version();
  await kubectl(['label', 'configmap', 'c', 'a=b']);
  await expect(apply(second, '2')).rejects.toThrow('modified');
});

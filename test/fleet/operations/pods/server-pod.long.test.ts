/** The local copy, the chart and deploy/server.yaml describe one server. They may differ only in their names and in the server's settings. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parseManifestObjects } from '#fleet/operations/objects/manifest-text.ts';
import { localCopyManifests } from '#fleet/operations/pods/local-copy.ts';
import { priorityQuota } from '#fleet/operations/pods/pod-template.ts';
import { readSettings } from '#runtime/settings';
import { condaPrograms } from '../../../support/conda.ts';
import { runIn } from '../../scaffold/packaged.ts';

const helm = await condaPrograms('kubernetes-helm=4.2.0');
const project = { url: 'https://postern.test', publicKeys: [], image: 'postern:1' };
const copyOf = (pod = {}, kubernetes = '1.36') => [
  ...priorityQuota(pod),
  ...localCopyManifests({ project, name: 'prod', kubernetes, pod }),
];
const podOf = (objects) => objects.find(({ kind }) => kind === 'Deployment').spec.template.spec;
const variablesOf = (objects) =>
  Object.fromEntries(podOf(objects).containers[0].env.map(({ name, value }) => [name, value]));

async function chartOf(values, kubernetes = '1.36') {
  const all = JSON.stringify({ image: 'postern:1', store: 's3://bundles', publicKeys: ['key'], ...values });
  return parseManifestObjects(
    await runIn('.', [
      `${helm}/helm`,
      'template',
      'postern',
      'deploy/chart',
      `--kube-version=${kubernetes}`,
      `--set-json=${all}`,
    ]),
  );
}

/** The objects by their kinds, without what may differ, and without empty values. */
function essence(objects) {
  const replacer = (key, value) => {
    if (key === 'containers') return value.map(({ image, command, env, envFrom, volumeMounts, ...rest }) => rest);
    if (key === 'volumes') return value.flatMap(({ secret }) => (secret ? [secret.defaultMode] : []));
    return key === 'app.kubernetes.io/instance' || ['""', '[]', '{}'].includes(JSON.stringify(value))
      ? undefined
      : value;
  };
  const { Namespace, ConfigMap, ...others } = Object.fromEntries(
    objects.map(({ kind, metadata, ...rest }) => [kind, rest]),
  );
  return JSON.parse(JSON.stringify(others, replacer));
}

it('server.yaml agrees with the local copy', () => {
  expect(essence(parseManifestObjects(readFileSync('deploy/server.yaml', 'utf8')))).toEqual(essence(copyOf()));
});

it('`env` replaces a variable of postern, and `caConfigMap` adds authorities', () => {
  const objects = copyOf({ env: [{ name: 'POSTERN_VIOLATIONS', value: 'false' }], caConfigMap: 'proxy' });
  expect([copyOf(), objects].map((one) => readSettings(variablesOf(one)).keepsViolations)).toEqual([true, undefined]);
  const { containers, volumes } = podOf(objects);
  expect(containers[0].env).toHaveLength(Object.keys(variablesOf(objects)).length);
  expect(variablesOf(objects).NODE_EXTRA_CA_CERTS).toBe(`${containers[0].volumeMounts.at(-1).mountPath}/ca.crt`);
  expect(volumes.at(-1).configMap).toEqual({ name: 'proxy' });
});

it('a local copy gets its own registry logins, and a port that it can listen on', () => {
  const serviceAccountAnnotations = { 'azure.workload.identity/client-id': 'id' };
  const registryIdentity = ['shop.azurecr.io', 'europe-docker.pkg.dev'];
  const objects = copyOf({ serviceAccountAnnotations, registryIdentity, registryAuthSecret: 'logins', port: 10_250 });

  const { containers, volumes } = podOf(objects);
  expect(objects.find(({ kind }) => kind === 'ServiceAccount').metadata.annotations).toEqual(serviceAccountAnnotations);
  expect(variablesOf(objects)).toMatchObject({
    POSTERN_PORT: '10250',
    POSTERN_REGISTRY_IDENTITY: 'shop.azurecr.io,europe-docker.pkg.dev',
    POSTERN_SECRETS_DIR: containers[0].volumeMounts.at(-1).mountPath,
  });
  expect(volumes.at(-1)).toMatchObject({
    name: containers[0].volumeMounts.at(-1).name,
    secret: { secretName: 'logins' },
  });
  expect(() => copyOf({ hostNetwork: true, port: 10_250 })).toThrow("is the kubelet's");
});

describe.skipIf(!helm)('the chart (needs micromamba)', () => {
  const rules = { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'rack' }] };
  it.each([
    [{}, '1.27'],
    [{}, '1.26'],
    [{ hostNetwork: true, port: 9443 }, '1.36'],
    [{ hostNetwork: true, replicas: 1 }, '1.36'],
    [
      { replicas: 3, nodeSelector: { pool: 'system' }, priorityClassName: 'high', affinity: { podAffinity: rules } },
      '1.36',
    ],
    [{ priorityClassName: '', affinity: { podAntiAffinity: rules }, tolerations: [{ operator: 'Exists' }] }, '1.36'],
  ])('agrees with the local copy for %j on %s', async (settings, kubernetes) => {
    const values = {
      priorityClassName: 'system-cluster-critical',
      resourceQuota: true,
      networkPolicy: true,
      ...settings,
    };
    expect(essence(await chartOf(values, kubernetes))).toEqual(essence(copyOf(settings, kubernetes)));
  });

  it("takes the host's network, another port, and registries for its identity", async () => {
    const objects = await chartOf({ hostNetwork: true, port: 9443, registryIdentity: ['a.azurecr.io', 'gcr.io'] });

    expect(podOf(objects)).toMatchObject({ hostNetwork: true, containers: [{ ports: [{ containerPort: 9443 }] }] });
    expect(variablesOf(objects)).toMatchObject({
      POSTERN_PORT: '9443',
      POSTERN_REGISTRY_IDENTITY: 'a.azurecr.io,gcr.io',
    });
    await expect(chartOf({ hostNetwork: true, port: 10_250 })).rejects.toThrow("is the kubelet's");
  });

  it('takes a Service and a workload identity, and a label of the Pods cannot replace that of the selector', async () => {
    const annotations = { cloud: 'own' };
    const objects = await chartOf({
      nameOverride: 'central',
      service: { type: 'LoadBalancer', port: 8443, annotations },
      podLabels: { 'azure.workload.identity/use': 'true', 'app.kubernetes.io/name': 'other' },
      serviceAccount: { annotations },
    });

    const selector = { 'app.kubernetes.io/name': 'central' };
    expect(Object.fromEntries(objects.map((object) => [object.kind, object]))).toMatchObject({
      Service: { metadata: { annotations }, spec: { type: 'LoadBalancer', selector, ports: [{ port: 8443 }] } },
      ServiceAccount: { metadata: { annotations } },
      Deployment: {
        spec: { template: { metadata: { labels: { ...selector, 'azure.workload.identity/use': 'true' } } } },
      },
    });
  });

  it('passes its values on to the server', async () => {
    const objects = await chartOf({
      clusters: ['prod', 'dev'],
      tls: { clientCaConfigMap: 'ca' },
      registryCaConfigMap: 'registry',
    });
    expect(readSettings(variablesOf(objects)).clusters).toEqual(['prod', 'dev']);
    expect(variablesOf(objects)).toMatchObject({
      POSTERN_TLS_CLIENT_CA: '/client-ca/ca.crt',
      NODE_EXTRA_CA_CERTS: '/registry-ca/ca.crt',
    });
    expect(podOf(objects).volumes.flatMap(({ configMap }) => configMap?.name ?? [])).toEqual(['ca', 'registry']);
  });

  it.each([
    [{ env: { POSTERN_UNSEALING_KEY: 'x' } }, 'is a secret'],
    [{ store: '' }, 'set `store`'],
  ])('refuses %j', (values, message) => expect(chartOf(values)).rejects.toThrow(message));
});

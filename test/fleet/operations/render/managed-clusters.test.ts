/** Clusters whose provider changes what postern applies, and webhooks from before the probe. */
import { readFileSync } from 'node:fs';
import { beforeEach, describe, expect, it } from 'vitest';
import { diagnose, fleetStatus, suspendCluster } from '#fleet/operations';
import { mutation, NATIVE, NOT_BAD, namespace, policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

let world: Awaited<ReturnType<typeof createWorld>>;
let prod: ReturnType<typeof world.cluster>;
beforeEach(async () => {
  world = await createWorld({ prod: {} });
  prod = world.cluster('prod');
});

const POLICIES = [policy('maps', NOT_BAD, NATIVE), mutation('mark')];
const sync = async (more) => (await world.sync(POLICIES, more)).clusters[0];
const health = async () => (await fleetStatus(world.fleet(), true)).clusters[0];
const notIn = (key, ...values) => ({ key, operator: 'NotIn', values });
const narrow = (match, ...requirements) => {
  match.namespaceSelector = {
    matchExpressions: [...(match.namespaceSelector?.matchExpressions ?? []), ...requirements],
  };
};
function edit(key, change) {
  const copy = structuredClone(prod.objects.get(key));
  change(copy);
  prod.put(copy);
}
const VALIDATING = 'ValidatingWebhookConfiguration postern';
const MUTATING = 'MutatingWebhookConfiguration 0-postern';

describe('AKS', () => {
  const MANAGED = { 'kubernetes.azure.com/managedby': 'aks' };
  /** Its admissions enforcer. */
  const enforce = () => {
    for (const key of [VALIDATING, MUTATING])
      edit(key, ({ metadata, webhooks }) => {
        if (metadata.labels?.['admissions.enforcer/disabled'] === 'true') return;
        for (const one of webhooks)
          narrow(one, notIn('control-plane', 'true'), notIn('kubernetes.azure.com/managedby', 'aks'));
      });
  };

  it.each([undefined, 'aks'])('no label of a namespace escapes, with the provider %s', async (provider) => {
    if (provider) world.project.clusters.prod = { provider };
    prod.put(namespace('one', { 'control-plane': 'true' }), namespace('two', MANAGED));
    await sync();
    enforce();
    for (const name of ['one', 'two']) expect(await world.verdict('prod', 'ConfigMap', 'bad', name)).toBe('denied');
    expect(await health()).toMatchObject({ state: 'enforcing' });
  });

  it('keeps its hands off webhooks that are suspended', async () => {
    world.project.clusters.prod = { provider: 'aks' };
    await sync();
    await suspendCluster(prod.client, 'prod', world.sleep);
    expect(prod.objects.get(VALIDATING).metadata.labels).toEqual({
      'admissions.enforcer/disabled': 'true',
      'remediation.webhook.shoot.gardener.cloud/exclude': 'true',
    });
  });

  it('webhooks with its exemptions are failing until a sync', async () => {
    await sync();
    edit(VALIDATING, ({ metadata }) => delete metadata.labels);
    expect(await health()).toMatchObject({ state: 'enforcing' });
    enforce();
    expect(await health()).toMatchObject({ state: 'failing', reason: expect.stringContaining('AKS exempts') });
    await sync();
    enforce();
    expect(await health()).toMatchObject({ state: 'enforcing' });
  });

  const other = (more) => ({
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: 'other' },
    webhooks: [],
    ...more,
  });
  it.each([
    ['the label of kube-system', namespace('kube-system', MANAGED)],
    ['a webhook of its own', other({ webhooks: [{ name: 'node.azmk8s.io', clientConfig: {} }] })],
    ['its enforcer', other({ metadata: { name: 'other', managedFields: [{ manager: 'admissionsenforcer' }] } })],
  ])('is recognised by %s, and its namespaces are named', async (_, mark) => {
    prod.put(namespace('calico-system', MANAGED));
    expect((await sync({ isDryRun: true })).diagnostics).toEqual([]);
    prod.put(mark);
    expect((await sync({ isDryRun: true })).diagnostics).toMatchObject([
      { code: 'url-blocked' },
      { code: 'aks-namespaces', message: expect.stringMatching(/aks: calico-system$/) },
    ]);
    world.project.clusters.prod = { excludedNamespaces: ['kube-system', 'calico-system'] };
    expect((await sync({ isDryRun: true })).diagnostics).toMatchObject([{ code: 'url-blocked' }]);
  });
});

describe('AKS Automatic', () => {
  const forGroup = (group, resource) =>
    mutation('mark', "'x'", {
      spec: {
        matchConstraints: {
          resourceRules: [{ apiGroups: [group], apiVersions: ['v1'], operations: ['CREATE'], resources: [resource] }],
        },
      },
    });
  const warningsIn = ({ diagnostics }) =>
    diagnostics.filter(({ code }) => code === 'aks-automatic').map(({ message, help }) => `${message}: ${help}`);

  it.each([
    ['aks', '1.35', mutation('mark'), 'every MutatingWebhookConfiguration'],
    ['aks', '1.35', policy('maps'), undefined],
    ['aks', '1.36', mutation('mark'), undefined],
    ['aks', '1.36', forGroup('', 'nodes/status'), 'for nodes:'],
    ['aks', '1.36', forGroup('*', '*'), 'nodes, persistentvolumes, certificatesigningrequests, tokenreviews'],
    ['aks', '1.36', forGroup('example.com', 'nodes'), undefined],
    ['aks', '1.36', policy('nodes', NOT_BAD, { resources: ['nodes'] }), undefined],
    ['eks', '1.35', mutation('mark'), undefined],
  ])('the plan for %s %s, row %#', async (provider, kubernetes, policies, text) => {
    world.project.clusters.prod = { provider, kubernetes };

    const { clusters } = await world.sync([policies], { isDryRun: true, out: 'out' });

    expect(warningsIn(clusters[0])).toEqual(text ? [expect.stringContaining(text)] : []);
  });

  it('`connect` names its configuration without webhooks', async () => {
    await world.publish([policy('maps')]);
    world.cluster('edge').kubernetes = '1.35';

    expect(warningsIn((await world.connect('edge', { provider: 'aks' })).plan)).toEqual([
      expect.stringContaining('delete it from the file'),
    ]);
  });
});

describe('GKE Autopilot and AKS Automatic', () => {
  const NAME = 'kubernetes.io/metadata.name';
  const adding =
    (key, ...values) =>
    (match) =>
      narrow(match, notIn(key, ...values));
  const OWN = adding(NAME, 'kube-system', 'gke-gmp-system', 'gke-managed-cim');
  const NATIVE_COPY = 'ValidatingAdmissionPolicy maps';
  const exclusions = (match) => match.namespaceSelector.matchExpressions[0].values;

  it.each([
    ['its namespaces in a mutating webhook', 'gke', MUTATING, OWN, true],
    ['its namespaces in a native policy', 'gke', NATIVE_COPY, OWN, true],
    ['its namespaces among ours', 'gke', MUTATING, (match) => exclusions(match).push('gke-managed-cim'), true],
    ['its namespaces in a validating webhook', 'gke', VALIDATING, OWN, false],
    ['its namespaces at another provider', 'eks', MUTATING, OWN, false],
    ['those of AKS', 'aks', MUTATING, adding(NAME, 'kube-system', 'aks-istio-system', 'app-routing-system'), true],
    ['its extensions', 'aks', MUTATING, adding(NAME, 'flux-system', 'dapr-system', 'azuresecuritylinuxagent'), true],
    ['those of GKE on AKS', 'aks', MUTATING, OWN, false],
    ['a namespace of a user', 'gke', MUTATING, adding(NAME, 'gke-managed-cim', 'shop'), false],
    ['a label', 'gke', NATIVE_COPY, adding('team', 'gke-managed-cim'), false],
    ['the loss of one of our namespaces', 'gke', MUTATING, (match) => exclusions(match).pop(), false],
  ])('%s', async (_, provider, key, change, isIntact) => {
    world.project.clusters.prod = { provider };
    await sync();
    edit(key, ({ webhooks, spec }) => change(webhooks?.[0] ?? spec.matchConstraints));
    expect((await health()).state === 'enforcing').toBe(isIntact);
    expect((await sync({ isDryRun: true })).actions).toEqual(isIntact ? [] : [`apply ${key}`]);
  });

  it.each(['acstor', 'acs*'])('another name fails the sync, until `excludedNamespaces` has %s', async (excluded) => {
    world.project.clusters.prod = { provider: 'aks' };
    const { apply } = prod.client;
    prod.client.apply = async (objects, ...rest) => {
      await apply(objects, ...rest);
      if (objects.some(({ metadata }) => metadata.name === '0-postern'))
        edit(MUTATING, ({ webhooks }) => adding(NAME, 'flux-system', 'acstor')(webhooks[0]));
    };

    const advice = /excludes acstor from it, add that to the cluster's `excludedNamespaces`/;
    expect([(await sync()).failure, (await health()).reason]).toEqual(Array(2).fill(expect.stringMatching(advice)));
    world.project.clusters.prod.excludedNamespaces = ['kube-system', excluded];
    expect([(await sync()).failure, (await health()).state]).toEqual([undefined, 'enforcing']);
  });
});

it.each(['error code: 1103', '<title>Error 1103</title>'])(
  'doctor explains the answer %s of Cloudflare',
  async (text) => {
    // Without TLS, the checks open no connection.
    world.project.url = 'http://127.0.0.1';
    await sync();

    const diagnosis = await diagnose(world.fleet({ call: async () => ({ status: 403, text, date: '' }) }));

    expect(JSON.stringify(diagnosis)).toMatch(/answers 403: Cloudflare's error 1103.*spending limit/);
  },
);

describe('doctor, for webhooks without a probe', () => {
  it.each([
    ['that work', (url) => url, /^skipped: not verified: .*no probe/],
    ['with an unknown token', (url) => url.replace('/prod/', '/prod/0'), /^failed: .*does not accept the token/],
    ['of another function', (url) => url.replace('127.0.0.1', 'old.test'), /^failed: .*another address/],
  ])('%s', async (_, change, finding) => {
    // Without TLS, the checks open no connection.
    world.project.url = 'http://127.0.0.1';
    await world.sync([policy('maps')]);
    edit(VALIDATING, ({ webhooks }) => {
      webhooks.length = 1;
      webhooks[0].clientConfig.url = change(webhooks[0].clientConfig.url.replace(/\/routing-.*/, ''));
    });
    prod.client.dryRun = async () => ({ isAdmitted: false, text: 'ingressclasses is forbidden' });
    const { result, message } = (await diagnose(world.fleet())).clusters[0].findings.at(-1);
    expect(`${result}: ${message}`).toMatch(finding);
    expect((await fleetStatus(world.fleet(), true)).healthy).toBe(result === 'skipped');
  });
});

it('for OpenShift no manifest names a user ID, and the image has one that `runAsNonRoot` can check', () => {
  const read = (path) => readFileSync(new URL(`../../../../deploy/${path}`, import.meta.url), 'utf8');
  for (const path of ['server.yaml', 'chart/templates/deployment.yaml'])
    expect(read(path).match(/(runAs|fsGroup).*/g)).toEqual(['runAsNonRoot: true', 'runAsGroup: 0']);
  expect(read('Dockerfile')).toMatch(/^USER [1-9]\d*$/m);
});

/** What `status` and `sync` say of webhooks that a user has written. step-by-step.cluster.ts has a real API server. */
import { beforeEach, expect, it } from 'vitest';
import { webhookUrls } from '#apps/cli/connect/webhook-urls.ts';
import { connectCluster, fleetStatus, reminders, suspendCluster } from '#fleet/operations';
import { mutation, policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const POLICIES = [policy('maps')];
const rules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }];

let world: Awaited<ReturnType<typeof createWorld>>;
let urls: ReturnType<typeof webhookUrls>;
beforeEach(async () => {
  world = await createWorld({ prod: {} });
  await world.publish(POLICIES);
  urls = webhookUrls(await connectCluster(world.fleet(), 'prod', {}));
});

const OPEN = { failClosed: false, prefilter: false };

function install(name, ...webhooks) {
  const usual = { name: 'check.example.com', clientConfig: { url: urls.validateUrl }, rules, failurePolicy: 'Fail' };
  world.cluster('prod').put({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name },
    webhooks: webhooks.map((changes) => ({ ...usual, ...changes })),
  });
}

async function status() {
  const found = await fleetStatus(world.fleet(), true);
  const [cluster] = found.clusters;
  return { ...cluster, text: [cluster.reason, ...reminders(found, world.project, world.now())].join('\n') };
}

async function sync() {
  const [{ actions, diagnostics }] = (await world.sync(POLICIES)).clusters;
  return [...actions, ...diagnostics.map(({ message, help }) => `${message}; ${help}`)].join('\n');
}

it('status names what the rules miss in each phase, and advises no sync', async () => {
  install('company', {});
  expect(await status()).toMatchObject({
    state: 'not verified',
    missedRules: { mutate: [], validate: [] },
    text: expect.stringContaining('selectors and match conditions of its webhooks are not checked'),
  });

  await world.publish([...POLICIES, policy('pods', 'true', { resources: ['pods'] }), mutation('note')]);
  const { state, text } = await status();
  expect(state).toBe('pending');
  expect(text).toMatch(/connect prod` again.*\/mutate: configmaps \(CREATE\)\n.*\/validate: pods \(CREATE\)\n/s);
  expect(text).not.toContain('sync');

  await connectCluster(world.fleet(), 'prod', {});
  expect(await status()).toMatchObject({ state: 'not verified', text: expect.stringContaining('pods (CREATE)') });
});

it('status cuts no missed resource', async () => {
  const resources = ['pods', 'services', 'endpoints', 'limitranges', 'serviceaccounts', 'resourcequotas'];
  install('company', {});
  await world.publish([policy('many', 'true', { resources })]);

  const { text } = await status();
  expect(resources.filter((resource) => !text.includes(`${resource} (CREATE)`))).toEqual([]);
});

it('the rules of a webhook for another server or phase do not count', async () => {
  install(
    'company',
    { clientConfig: { url: 'https://other.test/validate' } },
    { clientConfig: { url: urls.mutateUrl } },
  );

  expect(await status()).toMatchObject({
    state: 'not verified',
    missedRules: { validate: [{ resource: 'configmaps', operations: ['CREATE'] }] },
  });
});

it('a sync compares with the installed webhooks, and warns of the Fail that it ends', async () => {
  const matchExpressions = [{ key: 'kubernetes.io/metadata.name', operator: 'NotIn', values: ['kube-system', 'lab'] }];
  install('postern', { timeoutSeconds: 22, namespaceSelector: { matchExpressions } });
  world.project.clusters.prod = OPEN;

  const text = await sync();
  expect(text).toMatch(
    /fail: closed to open\ntimeout: 22 s.*kube-node-lease from.*in the namespace lab.*failClosed: true/s,
  );
  expect(text).not.toMatch(/kube-system|leaves/);
  expect(await status()).toMatchObject({ state: 'enforcing' });
});

it('by default, no Fail is lost', async () => {
  install('postern', {});

  expect(await sync()).not.toMatch(/to open|failClosed/);
});

it('sync and status name the configuration that is left', async () => {
  world.project.clusters.prod = OPEN;
  install('company', {});

  expect(await sync()).toContain('leaves the hand-written webhooks in ValidatingWebhookConfiguration company');
  expect(await status()).toMatchObject({
    state: 'pending',
    reason: expect.stringMatching(/ValidatingWebhookConfiguration company.*let the cluster fail closed/),
  });
});

it('a sync that fails in an outage does not open them', async () => {
  install('company', {});
  world.app = undefined;
  await world.sync(POLICIES);

  expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('refused');
});

it('after a suspension, status advises no sync, and a sync still warns of the Fail', async () => {
  world.project.clusters.prod = OPEN;
  install('company', {});
  await suspendCluster(world.cluster('prod').client, 'prod', world.sleep);
  expect((await status()).reason).toMatch(/company are off.*apply them again$/);

  expect(await sync()).toContain('failClosed: true');
  expect((await status()).reason).toMatch(/company are off.*remove them$/);
});

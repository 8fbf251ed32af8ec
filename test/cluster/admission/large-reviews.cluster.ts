/** What a real API server makes of a review that the function has no memory for, at a webhook that fails open. */
import { request } from 'node:https';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { publish } from '#runtime/bundle';
import { createApp, createDecider } from '#runtime/serve';
import { listen } from '#runtime/serve/node';
import { memoryStore } from '#runtime/store/memory.ts';
import { build, object, policy } from '../../support/fixtures/manifests.ts';
import { putCluster, TOKEN, VALIDATE } from '../../support/fixtures/served.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { soon } from '../harness/soon.ts';

/** The bodies get an eighth of the memory, so one body of `LARGE_BYTES` fits at a time. */
const MEMORY_BYTES = 8_000_000;
const LARGE_BYTES = 400_000;

let cluster = null;
let server = null;
let tls = null;
const logs = [];

beforeAll(async () => {
  cluster = await borrowCluster();
  const store = memoryStore();
  const { bundle } = await build([policy('names', "!object.metadata.name.startsWith('bad')")]);
  await publish(store, 'stable', bundle, new Date().toISOString());
  await putCluster(store, 'prod', [TOKEN]);

  const decider = createDecider({ memoryBytes: MEMORY_BYTES });
  tls = await selfSigned(['127.0.0.1'], Date.now());
  server = await listen(createApp({ store, decider, log: (record) => logs.push(record) }), {
    host: '127.0.0.1',
    port: 0,
    tls,
  });

  const webhook = {
    name: 'names.postern.dev',
    clientConfig: { url: `${server.url}${VALIDATE}`, caBundle: btoa(tls.cert) },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }],
    objectSelector: { matchLabels: { test: 'large-reviews' } },
    failurePolicy: 'Ignore',
    timeoutSeconds: 10,
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
  };
  const apiVersion = 'admissionregistration.k8s.io/v1';
  const kind = 'ValidatingWebhookConfiguration';
  await create({ apiVersion, kind, metadata: { name: 'large-reviews' }, webhooks: [webhook] });
});

afterAll(async () => {
  await cluster?.stop();
  await server?.stop(0);
});

const create = (manifest, ...flags) => cluster.kubectl(['create', '-f', '-', ...flags], JSON.stringify(manifest));
const configMap = (name, bytes) =>
  object('ConfigMap', name, 'default', { labels: { test: 'large-reviews' }, data: { text: 'a'.repeat(bytes) } });

it('kubectl retries until the policies have decided, and ordinary reviews do not wait', async () => {
  await soon(() => expect(create(configMap('bad', 1), '--dry-run=server')).rejects.toThrow('names'));

  // A caller that does not finish its body holds the memory.
  const headers = { 'content-type': 'application/json', 'content-length': LARGE_BYTES, expect: '100-continue' };
  const hog = request(`${server.url}${VALIDATE}?timeout=30s`, { method: 'POST', headers, ca: tls.cert });
  await new Promise((resolve) => hog.on('continue', resolve).on('error', () => undefined));

  const creations = Promise.allSettled(['bad-large', 'good-large'].map((name) => create(configMap(name, LARGE_BYTES))));
  await expect(create(configMap('bad-small', 1))).rejects.toThrow('names');
  await soon(() => expect(logs.filter(({ code }) => code === 429).length).toBeGreaterThanOrEqual(2));
  hog.destroy();

  expect(await creations).toMatchObject([
    { status: 'rejected', reason: { message: expect.stringContaining("ValidatingAdmissionPolicy 'names'") } },
    { status: 'fulfilled' },
  ]);
  expect(logs.filter(({ event }) => event === 'error')).toEqual([]);
});

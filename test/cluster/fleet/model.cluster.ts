/** The model of rollouts with a real API server and kubectl. `POSTERN_TEST_STEPS` and `POSTERN_TEST_SEED` make it longer, or another one. */
import { createServer } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, inject, it, vi } from 'vitest';
import { kubectlClient } from '#cluster-client';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { connect } from '../../compiler/webhook/api-client.ts';
import { checkRollouts } from '../../fleet/operations/model.ts';
import { STORED } from '../../fleet/operations/model-steps.ts';
import { createWorld } from '../../fleet/operations/world.ts';
import { testIo } from '../../support/fake-io.ts';
import { object, resourceOf } from '../../support/fixtures/manifests.ts';
import { GO_SETTINGS } from '../../support/go-settings.ts';
import { KEEPS_CONNECTIONS } from '../../support/keeps-connections.ts';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { startCluster } from '../harness/cluster.ts';
import { listOf } from '../harness/project.ts';

const steps = Number(process.env['POSTERN_TEST_STEPS'] ?? (RUNS_ALL ? 50 : 25));
const seed = Number(process.env['POSTERN_TEST_SEED'] ?? 1);
const KINDS = ['MutatingWebhookConfiguration', 'ValidatingWebhookConfiguration'];
const tls = await selfSigned(['127.0.0.1'], Date.now());
const markers = new Set();
const state = { cluster: undefined, api: undefined, world: undefined, url: '', applies: 0 };

// The API server does not repeat a call on a connection that is being closed, and a webhook that fails open then admits.
const server = createServer({ ...tls, ...KEEPS_CONNECTIONS }, async (request, response) => {
  const [url, body] = [new URL(request.url, state.url), await text(request)];
  if (url.pathname.startsWith('/marker/')) markers.add(url.pathname);
  const answer = await state.world.app.fetch(new Request(url, { method: 'POST', headers: request.headers, body }));
  response.writeHead(answer.status, { 'content-type': 'application/json' }).end(await answer.text());
});

beforeAll(async () => {
  state.cluster = await startCluster(inject('programs'));
  state.api = connect({ url: state.cluster.url, token: 'admin' });
  await state.cluster.kubectl(['create', '-f', '-'], listOf(STORED));
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  state.url = `https://127.0.0.1:${server.address().port}`;
});
afterAll(async () => {
  state.api?.close();
  await state.cluster?.stop();
  server.close();
});

async function create(sent) {
  const path = `api/v1/namespaces/${sent.metadata.namespace}/${resourceOf(sent)}?dryRun=All`;
  const { status, text, warnings } = await state.api.send('POST', path, sent);
  return { allowed: status === 201, object: JSON.parse(text), warnings };
}

/** The API server reads the configurations of a kind in order: once it calls a marker, it uses all that was applied before. */
async function put(...objects) {
  state.applies += 1;
  const paths = KINDS.map((_, index) => `/marker/${state.applies}-${index}`);
  const marker = (kind, index) => ({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind,
    metadata: { name: 'marker' },
    webhooks: [
      {
        name: 'marker.example.com',
        clientConfig: { url: state.url + paths[index], caBundle: btoa(tls.cert) },
        rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['serviceaccounts'] }],
        failurePolicy: 'Ignore',
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
      },
    ],
  });
  await state.cluster.kubectl(['apply', '--validate=false', '-f', '-'], listOf([...objects, ...KINDS.map(marker)]));
  await vi.waitFor(async () => {
    await create(object('ServiceAccount', 'marker', 'a'));
    expect(paths.filter((path) => !markers.has(path))).toEqual([]);
  }, 30_000);
}

async function open() {
  const { cluster, url } = state;
  await cluster.kubectl(['delete', KINDS.join(), '--all']);
  const world = await createWorld({}, Date.now());
  const env = {
    ...GO_SETTINGS,
    KUBECONFIG: cluster.kubeconfig,
    KUBECACHEDIR: `${cluster.kubeconfig}.cache`,
    PATH: inject('programs'),
  };
  world.clusters.set('prod', { client: kubectlClient(testIo('', env), 'prod'), put, create });
  world.project.url = url;
  world.certificate = tls.cert;
  world.sleep = (milliseconds) => sleep(milliseconds / 4).then(() => world.tick(milliseconds / 1000));
  state.world = world;
  return world;
}

it('after any sequence of operations, a real cluster enforces exactly one published revision', {
  timeout: 30_000 * steps,
}, async ({ onTestFailed }) => {
  onTestFailed(async () => console.log((await state.cluster.log()).match(/failing open (?!marker).*/g)));
  const counts = await checkRollouts({ steps, seed, open });
  console.log(JSON.stringify(counts));
  for (const what of ['pending', 'current', 'denied']) expect(counts[what], what).toBeGreaterThan(0);
});

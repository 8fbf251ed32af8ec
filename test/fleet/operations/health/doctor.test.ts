/** `postern doctor` and `postern status` name the cause of a fault. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { TLSSocket } from 'node:tls';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { InputError } from '#engine/diagnostics';
import { connectCluster, diagnose, fleetStatus, tokenDigest } from '#fleet/operations';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { StoreError } from '#runtime/bundle';
import { listen } from '#runtime/serve/node';
import { policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

let world: Awaited<ReturnType<typeof createWorld>>;
beforeEach(async () => {
  world = await createWorld({ prod: {} });
  world.project.url = 'https://127.0.0.1';
  await world.sync([policy('maps')]);
  // Without TLS, the checks open no connection.
  world.project.url = 'http://127.0.0.1';
});

/** The findings by the name of their check. */
async function doctor(changes, name) {
  const found = await diagnose(world.fleet(changes), name);
  const all = [...found.function, ...found.clusters.flatMap(({ findings }) => findings)];
  return Object.fromEntries(all.map(({ check, result, message }) => [check, `${result}: ${message}`]));
}
const answering = (status, text = '', date = '') => ({ call: async () => ({ status, text, date }) });
const denied = () => Promise.reject(new StoreError('denied', 'access denied'));

it('needs a cluster', async () => {
  await expect(doctor({}, 'prd')).rejects.toThrow('`prd` does not exist');
  await expect(diagnose((await createWorld()).fleet())).rejects.toThrow('has a cluster');
});

it('finds an upgraded cluster, and goes on after one that is not connected', async () => {
  world.project.clusters.dev = {};
  world.cluster('prod').kubernetes = '1.37';
  expect(await doctor()).toMatchObject({
    store: expect.stringMatching(/^failed: .*`dev` does not exist/),
    cluster: expect.stringMatching(/^ok: .*v1.37/),
    probe: expect.stringMatching(/^failed: pending .*still decide as in Kubernetes 1.36: run `postern sync`/),
  });
});

it.each([
  [30, /^ok/],
  [31, /^failed/],
  [-31, /^failed/],
])('a clock that differs by %i s: %s', async (seconds, finding) => {
  const date = new Date(world.now() + seconds * 1000).toISOString();
  expect((await doctor(answering(200, '', date))).clock).toMatch(finding);
});

it('a response without a date says nothing about the clock', async () => {
  expect((await doctor(answering(200, '', ''))).clock).toMatch(/^skipped.*does not say its time/);
});

describe('the certificate', () => {
  it.each([
    [365, true, /^ok: trusted/],
    [10, true, /^failed: .*renew it/],
    [365, false, /^failed: self.signed/],
  ])('of %i days, trusted: %s', async (days, isTrusted, finding) => {
    const tls = await selfSigned(['127.0.0.1'], Date.now(), days);
    const server = await listen(world.app, { host: '127.0.0.1', port: 0, tls });
    onTestFinished(() => server.stop(0));
    world.project.url = server.url;
    world.certificate = isTrusted ? tls.cert : undefined;
    expect((await doctor()).certificate).toMatch(finding);
  });

  it('is not awaited for ever', async () => {
    const server = createServer((socket) => socket.resume()).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const original = TLSSocket.prototype.setTimeout;
    const shortened = vi.spyOn(TLSSocket.prototype, 'setTimeout').mockImplementation(function () {
      return original.call(this, 1);
    });
    onTestFinished(() => {
      shortened.mockRestore();
      server.close();
    });
    world.project.url = `https://127.0.0.1:${server.address().port}`;
    expect((await doctor()).certificate).toMatch(/^failed: no answer within 10 s: check that the function runs/);
  });

  it('is not on this machine: the checks that need it are skipped', async () => {
    expect((await doctor({ certificate: () => Promise.reject(new InputError('no file')) })).latency).toBe(
      'skipped: no file',
    );
  });
});

it('a platform that answers only 503 fails the check of latency', async () => {
  expect((await doctor(answering(503))).latency).toMatch(/^failed: .* answers 503: check that the function runs/);
});

describe('a refusal whose message the API server hides', () => {
  const refuse = (why) => {
    const { client, objects } = world.cluster('prod');
    const [{ name }] = objects.get('ValidatingWebhookConfiguration postern').webhooks;
    client.dryRun = async () => ({ isAdmitted: false, text: `failed calling webhook "${name}": ${why}` });
  };

  it('404 may come from the source ranges', async () => {
    world.project.url = 'https://127.0.0.1';
    await world.connect('prod', { sourceRanges: ['192.0.2.0/24'] });
    refuse('the server could not find the requested resource');
    expect((await fleetStatus(world.fleet(), true)).clusters[0].reason).toContain('outside `sourceRanges`');
  });

  it('503 is explained by the function, if that answers', async () => {
    refuse('the server is currently unable to handle the request');
    world.app = world.startFunction({ store: { ...world.store, get: denied } });
    expect((await doctor()).probe).toMatch(/answers 503: .*cannot be read/);
    world.app = undefined;
    expect((await doctor()).probe).toMatch(/\(503\)$/);
  });
});

it('a function that has lost access to the store is failing, with and without a probe', async () => {
  const get = vi.fn(world.store.get);
  world.app = world.startFunction({ store: { ...world.store, get }, statusTokens: [tokenDigest('t')] });
  const status = async (probes) => (await fleetStatus(world.fleet({ statusToken: 't' }), probes)).clusters[0];
  await status(true);
  expect(await status(false)).toMatchObject({ state: 'not verified', running: { revision: 1 } });
  get.mockImplementation(denied);
  world.tick(60);
  for (const probes of [true, false])
    expect(await status(probes)).toMatchObject({ state: 'failing', reason: expect.stringContaining('denied') });
});

it('reports no outage when this machine cannot ask the function', async () => {
  const status = (changes) => fleetStatus(world.fleet(changes), false);
  expect(await status({ statusToken: 'wrong' })).toMatchObject({
    healthy: true,
    function: expect.stringContaining('is the status token right?'),
  });
  delete world.project.url;
  expect(await status({ call: () => Promise.reject(new InputError('no url')) })).toMatchObject({
    healthy: true,
    function: 'postern.yaml has no `url`',
  });
});

it.each([
  [200, 'is not postern'],
  [403, 'answers 403: <html>'],
])('a probe does not accept a page with status %i', async (status, reason) => {
  world.project.url = 'https://127.0.0.1';
  expect((await connectCluster(world.fleet(answering(status, '<html>')), 'prod', {})).failure.reason).toContain(reason);
});

it.each([
  ['Express', (path) => `<pre>Cannot POST ${path}</pre>`],
  ['Fastify', (path) => JSON.stringify({ message: `Route POST:${path} not found` })],
])("a probe hides the token in %s's answer for a wrong path", async (_, pageFor) => {
  world.project.url = 'https://127.0.0.1';
  const fleet = world.fleet({ call: (path) => answering(404, pageFor(path)).call() });
  expect((await connectCluster(fleet, 'prod', {})).failure.reason).toContain('/v1/clusters/prod/<token>/validate');
});

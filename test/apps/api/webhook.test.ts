/** `createWebhook` on Node. test/e2e/host-contract.long.test.ts runs it on the real hosts. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { getRequestListener } from '@hono/node-server';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { createWebhook } from '#apps/api';
import { digestOf, publish, toBytes } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { build, policy } from '../../support/fixtures/manifests.ts';
import { putCluster, review, TOKEN, VALIDATE } from '../../support/fixtures/served.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** What was written to standard output, apart from the console's lines. */
const output = [];

beforeEach(() => {
  vi.spyOn(process.stdout, 'write').mockImplementation((line) => output.push(line));
  for (const method of ['log', 'warn']) vi.spyOn(console, method).mockClear().mockReturnValue();
});

const post = (name = 'web', origin = 'http://localhost') =>
  new Request(origin + VALIDATE, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: review({ name }),
  });

/** A webhook that denies all Pods. `batches` counts its files of violations. */
async function start(settings = {}, cluster = {}) {
  const POSTERN_STORE = temporaryFolder('webhook');
  const store = fileStore(POSTERN_STORE);
  await publish(store, 'stable', (await build([policy('none', 'false', { resources: ['pods'] })])).bundle, 'now');
  await putCluster(store, 'prod', [TOKEN], cluster);

  const webhook = await createWebhook({ POSTERN_STORE, ...settings });
  return { webhook, batches: async () => (await store.list('violations/')).length };
}

it.each([
  ['a server', {}, (remoteAddress) => ({ incoming: { socket: { remoteAddress } } })],
  ['Lambda', { AWS_LAMBDA_FUNCTION_NAME: 'own' }, (sourceIp) => ({ requestContext: { http: { sourceIp } } })],
])("on %s, `env` gives the caller's address", async (_, settings, envOf) => {
  const sources = { ranges: ['192.0.2.0/24'], probeToken: await digestOf(toBytes('probe')) };
  const { webhook } = await start(settings, { sources });

  expect((await webhook.fetch(post(), envOf('192.0.2.1'))).status).toBe(200);
  expect((await webhook.fetch(post(), envOf('198.51.100.1'))).status).toBe(404);
});

it.each([
  { host: 'Lambda', settings: { AWS_LAMBDA_FUNCTION_NAME: 'own' }, lines: [{ FunctionName: 'own', Denied: 1 }] },
  { host: 'a server', settings: {}, lines: [] },
])("writes CloudWatch's metrics only on Lambda: $host", async ({ settings, lines }) => {
  const { webhook } = await start({ ...settings, POSTERN_CLUSTERS: 'prod', POSTERN_LOG_LEVEL: 'error' });
  output.length = 0;
  await webhook.fetch(post());

  expect(output.map((line) => JSON.parse(line))).toMatchObject(lines);
});

it('`flush` writes the violations that a server still has in memory', async () => {
  const { webhook, batches } = await start({ POSTERN_VIOLATIONS: 'true' });
  await webhook.fetch(post('first'));
  await expect.poll(batches).toBe(1);

  await webhook.fetch(post('second'));
  await webhook.flush();
  expect(await batches()).toBe(2);
});

it('`flush` waits for a write that is under way', async () => {
  const { webhook, batches } = await start({ POSTERN_VIOLATIONS: 'true' });
  await webhook.fetch(post());
  await webhook.flush();
  expect(await batches()).toBe(1);
});

it.each(['AWS_LAMBDA_FUNCTION_NAME', 'K_SERVICE'])(
  'in a process with %s, no violation waits for a timer',
  async (name) => {
    vi.stubEnv(name, 'own');
    onTestFinished(vi.unstubAllEnvs);
    const { webhook, batches } = await start({ POSTERN_VIOLATIONS: 'true' });

    for (const pod of ['first', 'second']) await webhook.fetch(post(pod));
    await expect.poll(batches, { timeout: 15_000 }).toBe(2);
  },
);

it('reads the secrets folder and no port, and leaves `process.env` alone', async () => {
  const POSTERN_SECRETS_DIR = temporaryFolder('secrets');
  writeFileSync(join(POSTERN_SECRETS_DIR, 'POSTERN_STATUS_TOKENS'), await digestOf(toBytes('operator')));
  const { webhook } = await start({ POSTERN_SECRETS_DIR, POSTERN_PORT: 'tcp://127.0.0.1:443' });

  const headers = { authorization: 'Bearer operator' };
  expect((await webhook.fetch(new Request('http://localhost/status', { headers }))).status).toBe(200);
  expect(process.env.POSTERN_STATUS_TOKENS).toBeUndefined();
  expect(console.warn).not.toHaveBeenCalled();
});

it.each(['POSTERN_SECRETS_DIR', 'POSTERN_REGISTRY_IDENTITY'])('does not start with a wrong %s', (name) =>
  expect(start({ [name]: 'nonsense' })).rejects.toThrow(name),
);

it.each(['POSTERN_RESERVE', 'POSTERN_TLS_CLIENT_CA'])('starts with a warning if it cannot use %s', async (name) => {
  const { webhook } = await start({ [name]: 'nonsense' });

  expect(console.warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining(name));
  expect((await webhook.fetch(post())).status).toBe(200);
});

it("warns of a secret that only a cloud's SDK would read, without its value", async () => {
  const POSTERN_SECRETS_DIR = temporaryFolder('secrets');
  writeFileSync(join(POSTERN_SECRETS_DIR, 'AZURE_CLIENT_SECRET'), 'the-value');
  await start({ POSTERN_SECRETS_DIR });

  expect(console.warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('cannot see AZURE_CLIENT_SECRET'));
  expect(console.warn.mock.calls.join()).not.toContain('the-value');
});

it('says so if the body of a `Request` was read before', async () => {
  const { webhook } = await start();
  const request = post();
  await request.json();

  expect(await (await webhook.fetch(request)).text()).toContain('body was already read');
});

it('says so if a body parser has read from the socket, as that of Express does', async () => {
  const { webhook } = await start();
  const listener = getRequestListener(webhook.fetch, { overrideGlobalObjects: false });
  const server = createServer((request, response) => request.resume().on('end', () => listener(request, response)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());

  const answer = await fetch(post('web', `http://127.0.0.1:${server.address().port}`));
  expect([answer.status, await answer.text()]).toEqual([500, expect.stringContaining('body was already read')]);
});

/** The connections of the Node server: those to the API of a cluster, those of its clients, and that of its log. */
import { EventEmitter, once } from 'node:events';
import { Agent, createServer, get } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { connect, Server } from 'node:net';
import { Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { getRequestListener } from '@hono/node-server';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { createWebhook } from '#apps/api/webhook.ts';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { createSealingKey, seal } from '#runtime/bundle';
import { createLog, listen, sendRequest } from '#runtime/serve/node';
import { clusterApi } from '#runtime/serve/node/cluster-api.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const timeoutMs = 60_000;
const tls = await selfSigned(['127.0.0.1'], Date.now());

async function serve(fetch, more = {}) {
  const server = await listen({ fetch }, { host: '127.0.0.1', port: 0, ...more });
  onTestFinished(() => server.stop(0));
  return server;
}

it('the token of a cluster needs the right key, and goes only to a trusted server', async () => {
  const { url } = await serve(({ headers }) => new Response(headers.get('authorization')), { tls });
  const [right, wrong] = [await createSealingKey(), await createSealingKey()];
  const token = await seal(right.publicKey, 'secret');
  const call = ({ privateKey }, certificate) =>
    clusterApi(privateKey)({ server: url, certificate, token })({ path: '/', timeoutMs });
  expect((await call(right, tls.cert)).text).toBe('Bearer secret');
  await expect(call(wrong, tls.cert)).rejects.toThrow('POSTERN_UNSEALING_KEY is not the key');
  await expect(call(right, undefined)).rejects.toThrow(/self.signed/);
});

it.each([
  ['no answer within 1 ms', 1, () => new Promise(() => undefined)],
  ['the reply is too long', timeoutMs, () => new Response(new Uint8Array(33 * 2 ** 20))],
])('a request ends: %s', async (message, limit, fetch) => {
  await expect(sendRequest((await serve(fetch)).url, { timeoutMs: limit })).rejects.toThrow(message);
});

it('a client certificate holds for all requests of its connection, and for no other', async () => {
  const { url } = await serve(() => new Response('ok'), { tls: { ...tls, ca: tls.cert } });
  const known = new TlsAgent({ ...tls, keepAlive: true, maxSockets: 1 });
  const post = async (agent) =>
    (await sendRequest(url, { agent, certificate: tls.cert, body: '{}', timeoutMs })).status;
  expect([await post(known), await post(known), await post(new TlsAgent())]).toEqual([200, 200, 403]);
});

it.each([
  { body: 'the rest of a large body', length: 600_000, sent: 100_000, connection: 'close' },
  { body: 'the rest of a small body', length: 2_000, sent: 1_000, connection: 'keep-alive' },
  { body: 'nothing', length: 100_000, sent: 100_000, connection: 'keep-alive' },
])('a response that leaves $body unread says `Connection: $connection`', async ({ length, sent, connection }) => {
  const { port } = await serve(
    async (request) => new Response(sent === length ? `${(await request.text()).length}` : ''),
  );
  const socket = connect(port, '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  socket.write(`POST / HTTP/1.1\r\nhost: a\r\ncontent-length: ${length}\r\n\r\n${'a'.repeat(sent)}`);

  expect(String(await once(socket, 'data')).toLowerCase()).toContain(`connection: ${connection}`);
});

it('a response that leaves a body in chunks unread says `Connection: close`', async () => {
  const { port } = await serve(() => new Response(''));
  const socket = connect(port, '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  socket.write('POST / HTTP/1.1\r\nhost: a\r\ntransfer-encoding: chunked\r\n\r\n1\r\na\r\n');

  expect(String(await once(socket, 'data')).toLowerCase()).toContain('connection: close');
});

it("the library says so too in a program's own server", async () => {
  const { fetch } = await createWebhook({ POSTERN_STORE: temporaryFolder('store') });
  const server = createServer(getRequestListener(fetch, { overrideGlobalObjects: false })).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const socket = connect(server.address().port, '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  onTestFinished(() => void server.close());
  socket.write('POST / HTTP/1.1\r\nhost: a\r\ncontent-length: 600000\r\n\r\n');

  expect(String(await once(socket, 'data')).toLowerCase()).toContain('connection: close');
});

it.each([
  { method: 'POST', status: 404, mayFinish: false },
  { method: 'POST', status: 429, mayFinish: false },
  { method: 'POST', status: 503, mayFinish: false },
  { method: 'GET', status: 200, mayFinish: false },
  { method: 'POST', status: 200, mayFinish: true },
])('after an early $status, a $method may finish its large body: $mayFinish', async ({ method, status, mayFinish }) => {
  const { port } = await serve(() => new Response('', { status }));
  const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true }).on('error', () => undefined);
  onTestFinished(() => void socket.destroy());
  socket.write(`${method} / HTTP/1.1\r\nhost: a\r\ncontent-length: 100000\r\n\r\n`);
  const [head] = await once(socket, 'data');

  // The server runs in this process, so its timer of half a second comes before the last of these, however busy the machine is.
  for (let sent = 0; sent < 100 && !socket.destroyed; sent++) {
    socket.write('a'.repeat(1_000));
    await sleep(10);
  }

  expect(String(head)).toContain(`HTTP/1.1 ${status}`);
  expect(!socket.destroyed).toBe(mayFinish);
});

it('the limit of connections spares one with a request', async () => {
  const events = new EventEmitter();
  const fetch = vi.fn(() => once(events, 'answer').then(() => new Response('ok')));
  const { url, port } = await serve(fetch, { maxConnections: 1 });
  const answer = sendRequest(url, { timeoutMs });
  await vi.waitUntil(() => fetch.mock.calls.length > 0, timeoutMs);
  await once(connect(port, '127.0.0.1'), 'close');
  events.emit('answer');
  expect((await answer).text).toBe('ok');
});

it('a request that comes while the server stops is answered, and its connection closed', async () => {
  const { url, stop } = await serve(() => new Response('ok'));
  const agent = new Agent({ keepAlive: true });
  const ask = async () => (await once(get(url, { agent }), 'response'))[0].resume().headers.connection;
  expect(await ask()).toBe('keep-alive');
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  void stop();
  vi.useRealTimers();
  expect(await ask()).toBe('close');
});

describe.each([
  ['over HTTP', {}],
  ['over TLS', { tls }],
])('the limits of a request, %s', (_, options) => {
  const GET = 'GET / HTTP/1.1\r\nHost: postern\r\n';
  const HALF_A_POST = 'POST / HTTP/1.1\r\nHost: postern\r\nContent-Length: 9\r\n\r\n{';
  const echo = async (request) => new Response(await request.text());

  /** Starts a server, and divides its time limits by `shorter`. `open` resolves to both ends of a new connection. */
  async function start({ fetch = echo, shorter = 1 } = {}) {
    const listening = vi.spyOn(Server.prototype, 'listen');
    const { port } = await serve(fetch, options);
    const [server] = listening.mock.contexts;
    listening.mockRestore();
    server.headersTimeout /= shorter;
    server.requestTimeout /= shorter;

    return async function open() {
      const accepted = once(server, options.tls ? 'secureConnection' : 'connection');
      const client = options.tls ? connectTls(port, '127.0.0.1', { ca: tls.cert }) : connect(port, '127.0.0.1');
      return { client, accepted: (await accepted)[0] };
    };
  }

  it('begin with its first byte, because the API server keeps spare connections for later calls', async () => {
    const open = await start({ shorter: 100 });
    const [spare, stalled, slowBody] = [await open(), await open(), await open()];
    const spareAnswer = text(spare.client);

    // This connection is younger than the spare one, so both limits have passed for that one too.
    slowBody.client.write(HALF_A_POST);
    expect(await text(slowBody.client)).toMatch(/^HTTP\/1.1 408 /);

    spare.client.write(`${GET}Connection: close\r\n\r\n`);
    stalled.client.write(GET);
    expect(await spareAnswer).toMatch(/^HTTP\/1.1 200 /);
    expect(await text(stalled.client)).toMatch(/^HTTP\/1.1 408 /);
  });

  it('leave a spare connection open for longer than the API server does, but not for ever', async () => {
    const open = await start({ shorter: 100 });
    const { client, accepted } = await open();
    await vi.waitUntil(() => accepted.timeout > 0 || accepted.destroyed, timeoutMs);
    expect(accepted.timeout).toBeGreaterThan(90_000);

    accepted.setTimeout(1);
    expect(await text(client)).toBe('');
  });

  it.each([
    ['400 Bad Request', 'nonsense\r\n\r\n'],
    ['431 Request Header Fields Too Large', `${GET}A: ${'a'.repeat(17_000)}\r\n\r\n`],
    ['413 Payload Too Large', `POST${GET.slice(3)}Transfer-Encoding: chunked\r\n\r\n1;${'a'.repeat(17_000)}`],
  ])('answer %s', async (status, request) => {
    const open = await start();
    const { client } = await open();
    client.write(request);
    expect(await text(client)).toBe(`HTTP/1.1 ${status}\r\nConnection: close\r\n\r\n`);
  });

  it('put no error into a response that has begun', async () => {
    const endless = () => new ReadableStream({ start: (stream) => stream.enqueue(Buffer.from('begun')) });
    const open = await start({ fetch: () => new Response(endless()) });
    const { client } = await open();
    client.write(`${GET}\r\n`);
    await once(client, 'readable');

    client.write('nonsense\r\n\r\n');
    expect((await text(client)).match(/HTTP\/1.1 \d+/g)).toEqual(['HTTP/1.1 200']);
  });
});

it('a closed log pipe does not crash the server', () => {
  const output = new Writable();
  createLog(output);
  expect(() => output.emit('error', new Error('EPIPE'))).not.toThrow();
});

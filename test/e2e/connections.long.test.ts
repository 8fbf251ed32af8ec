/** The connections of the Node server: those to the API of a cluster, those of its clients, and that of its log. */
import { EventEmitter, once } from 'node:events';
import { Agent, get } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { connect } from 'node:net';
import { Writable } from 'node:stream';
import { expect, it, onTestFinished, vi } from 'vitest';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { createSealingKey, seal } from '#runtime/bundle';
import { createLog, listen, sendRequest } from '#runtime/serve/node';
import { clusterApi } from '#runtime/serve/node/cluster-api.ts';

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

it('a closed log pipe does not crash the server', () => {
  const output = new Writable();
  createLog(output);
  expect(() => output.emit('error', new Error('EPIPE'))).not.toThrow();
});

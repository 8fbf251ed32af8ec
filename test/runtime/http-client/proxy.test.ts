/** Requests through a proxy. `cluster/node/kubelet.cluster.ts` has the Pods and the command behind tinyproxy. */
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { presentedChain } from '#fleet/operations/certificates/chain.ts';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { proxyAgent } from '#runtime/http-client/proxy.ts';
import { proxyFor } from '#runtime/http-client/proxy-settings.ts';
import { registryFetch } from '#runtime/http-client/registry-fetch.ts';
import { fetchTrusting, sendRequest } from '#runtime/serve/node';
import { s3Store } from '#runtime/store/s3.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

it.each([
  ['', 'a.test', true],
  ['*', 'a.test', false],
  ['b.test, A.test', 'a.test', false],
  ['a.test', 'b.a.test', false],
  ['a.test', 'ba.test', true],
  ['.a.test', 'a.test', true],
  ['*.a.test', 'b.a.test', false],
  ['a.test:443', 'a.test', false],
  ['a.test:8443', 'a.test', true],
  ['192.0.2.0/24', '192.0.2.7', false],
  ['192.0.2.0/30,2.7,192.0.2.0/99,192.0.2.0/,::/0', '192.0.2.7', true],
  ['[2001:db8::1]:443', '2001:db8:0::1', false],
  ['2001:db8::1', '2001:db8::1', false],
  ['', 'localhost', false],
  ['', '127.0.0.2', false],
])('with NO_PROXY=%s, %s takes the proxy: %s', (no_proxy, host, expected) => {
  expect(proxyFor(host, 443, { https_proxy: 'proxy.test:3128', no_proxy }) !== undefined).toBe(expected);
});

it.each(['socks5://proxy.test', 'socks5h://proxy.test'])('%s is left to kubectl', (HTTPS_PROXY) => {
  expect(proxyFor('a.test', 443, { HTTPS_PROXY })).toBeUndefined();
});

it.each(['ftp://me:secret@proxy.test', 'http://me:secret@'])('%s is refused without its password', (HTTPS_PROXY) => {
  expect(() => proxyFor('a.test', 443, { HTTPS_PROXY })).toThrow(/^HTTPS_PROXY must be(?!.*secret)/);
});

const TLS = await selfSigned(['127.0.0.1'], Date.now());
const TRUSTING = { certificate: TLS.cert, timeoutMs: 30_000 };

/** A server that answers with the User-Agent, behind a proxy that answers CONNECT with `status`, or never. */
async function start(status) {
  const server = createTlsServer(TLS, ({ headers }, response) => response.end(headers['user-agent']));
  const tunnels = [];
  const proxy = createServer().on('connect', ({ headers }, socket) => {
    tunnels.push({ headers, socket: socket.on('error', () => undefined) });
    if (status) socket.write(`HTTP/1.1 ${status} -\r\n\r\n`);
    if (status === 200)
      socket.pipe(connect(server.address().port, '127.0.0.1').on('error', () => undefined)).pipe(socket);
  });
  for (const one of [server, proxy]) await once(one.listen(0, '127.0.0.1'), 'listening');
  vi.stubEnv('HTTPS_PROXY', `http://me:p%40ss@127.0.0.1:${proxy.address().port}`).stubEnv('NO_PROXY', 'other.test');
  onTestFinished(() => {
    vi.unstubAllEnvs();
    for (const { socket } of tunnels) socket.destroy();
    for (const one of [server, proxy]) one.close().closeAllConnections();
  });
  return { url: `https://127.0.0.1:${server.address().port}`, tunnels };
}

it('requests share a tunnel, log in at the proxy, and have a User-Agent', async () => {
  const { url, tunnels } = await start(200);
  for (const _ of [1, 2]) expect((await sendRequest(url, TRUSTING)).text).toMatch(/^postern\//);
  expect(tunnels.map(({ headers }) => headers['proxy-authorization'])).toEqual([`Basic ${btoa('me:p@ss')}`]);
  expect([(await presentedChain(new URL(url), TLS.cert)).length, tunnels.length]).toEqual([1, 2]);
});

it("the proxy's authority counts beside the project's certificate, but only through the proxy", async () => {
  const { url } = await start(200);
  const folder = temporaryFolder('proxy');
  const { cert } = await selfSigned(['127.0.0.1'], Date.now());
  const send = (to = url) => sendRequest(to, { ...TRUSTING, certificate: cert });
  await expect(send()).rejects.toThrow('self-signed');
  await writeFile(join(folder, 'ca.crt'), TLS.cert);
  vi.stubEnv('NODE_EXTRA_CA_CERTS', join(folder, 'ca.crt'));
  expect((await send()).status).toBe(200);
  await expect(send(url.replace('127.0.0.1', 'localhost'))).rejects.toThrow('does not match');
  vi.stubEnv('NO_PROXY', '127.0.0.1');
  await expect(send()).rejects.toThrow('self-signed');
});

const askRegistry = (url, signal) =>
  registryFetch(new URL(url), { method: 'GET', headers: { 'user-agent': 'postern' }, signal });

it('a registry answers through the proxy', async () => {
  const { url, tunnels } = await start(200);
  const { options } = proxyAgent();
  options.ca = TLS.cert;
  onTestFinished(() => void delete options.ca);
  const response = await askRegistry(url, new AbortController().signal);
  expect([await response.text(), tunnels.length]).toEqual(['postern', 1]);
});

it("a refusal of the proxy is not taken for the server's answer", async () => {
  const { url } = await start(404);
  const refusal = /the proxy 127.0.0.1:\d+ .* it answers 404/;
  await expect(sendRequest(url, TRUSTING)).rejects.toThrow(refusal);
  const client = { endpoint: url, region: 'auto', credentials: { accessKeyId: 'a', secretAccessKey: 'b' } };
  await expect(s3Store({ bucket: 'bucket', client }).get('head.json')).rejects.toThrow(refusal);
});

it('a signal ends the wait for a silent proxy', async () => {
  const { url } = await start();
  const signal = AbortSignal.timeout(20);
  const results = await Promise.allSettled([
    fetchTrusting(TLS.cert, url, { method: 'GET', signal }),
    askRegistry(url, signal),
  ]);
  expect(results.map(({ reason }) => reason.name)).toEqual(['TimeoutError', 'TimeoutError']);
});

it('a proxy that never answers is given up', async () => {
  const { url, tunnels } = await start();
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  onTestFinished(() => vi.useRealTimers());

  const failure = sendRequest(url, TRUSTING).catch(({ message }) => message);
  while (tunnels.length === 0) await new Promise(setImmediate);
  vi.advanceTimersByTime(10_000);

  expect(await failure).toMatch(/opens no tunnel to 127.0.0.1:\d+: no answer within 10000 ms/);
});

/** The life of the Node server: start, new certificate, stop during requests. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import { Agent, request } from 'node:https';
import { connect } from 'node:net';
import { Writable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { TLSSocket } from 'node:tls';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { servePages } from '#apps/console/server.ts';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { createLog, listen, type Tls } from '#runtime/serve/node';
import { startNode } from './platforms.ts';

const answering = (released?: Promise<unknown>) => ({
  fetch: vi.fn(async () => {
    await released;
    return new Response('done');
  }),
});

const get = (url: string, agent?: Agent): Promise<string> =>
  new Promise((resolve, reject) => {
    const sending = (url.startsWith('https') ? request : httpRequest)(url, agent ? { agent } : {}, (response) => {
      let text = '';
      response.on('data', (chunk: Buffer) => {
        text += chunk.toString();
      });
      response.on('end', () => resolve(text));
      response.on('error', reject);
    });
    sending.on('error', reject);
    sending.end();
  });

const trusting = (ca: string): Agent => new Agent({ ca, maxCachedSessions: 0 });

describe('the Node server', async () => {
  it('ends running requests before it stops, also on connections that are kept alive', async () => {
    const tls = await selfSigned(['127.0.0.1'], Date.now());
    const release = new AbortController();
    const app = answering(once(release.signal, 'abort'));
    const server = await listen(app, { host: '127.0.0.1', port: 0, tls });
    const agent = new Agent({ keepAlive: true, ca: tls.cert });
    const answer = get(server.url, agent);
    await vi.waitFor(() => expect(app.fetch).toHaveBeenCalled(), 30_000);
    // The grace period is longer than the test may take.
    const stopped = server.stop(3_600_000);
    const tryConnect = () => {
      const socket = connect(server.port, '127.0.0.1');
      return once(socket, 'connect').finally(() => socket.destroy());
    };
    await vi.waitFor(() => expect(tryConnect()).rejects.toThrow(), 30_000);
    release.abort();
    await stopped;
    expect(await answer).toBe('done');
    await expect(get(server.url, agent)).rejects.toThrow();
    agent.destroy();
  }, 60_000);

  it('keeps idle connections open while a client uses them one after the other', async () => {
    const server = await listen(answering(), { host: '127.0.0.1', port: 0 });
    const sockets = [1, 2, 3].map(() => connect(server.port, '127.0.0.1'));
    const ask = (socket) => {
      socket.write('GET / HTTP/1.1\r\nHost: postern\r\n\r\n');
      return Promise.race([once(socket, 'data'), once(socket, 'close')]).then(String);
    };
    await Promise.all(sockets.map(ask));
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const stopped = server.stop();
    for (const socket of sockets) {
      vi.advanceTimersByTime(800);
      expect((await Promise.all([ask(socket), once(socket, 'close')]))[0]).toContain('200 OK');
      // The server has seen the end of that connection before it answers a new one.
      await get(server.url);
    }
    vi.advanceTimersByTime(1_000);
    await stopped;
  });

  it('cuts off requests that take longer than the grace period', async () => {
    const app = answering(new Promise(() => undefined));
    const server = await listen(app, { host: '127.0.0.1', port: 0 });
    const answer = get(server.url).catch(() => 'cut off');
    await vi.waitFor(() => expect(app.fetch).toHaveBeenCalled(), 30_000);
    await server.stop(100);
    expect(await answer).toBe('cut off');
  });

  it('uses a new certificate for new connections, and keeps the old one when the new one is invalid', async () => {
    const [first, second] = [await selfSigned(['127.0.0.1'], Date.now()), await selfSigned(['127.0.0.1'], Date.now())];
    const server = await listen(answering(), { host: '127.0.0.1', port: 0, tls: first });
    expect(await get(server.url, trusting(first.cert))).toBe('done');
    server.renew(second);
    expect(await get(server.url, trusting(second.cert))).toBe('done');
    await expect(get(server.url, trusting(first.cert))).rejects.toThrow();
    expect(() => server.renew({ cert: 'nonsense', key: 'nonsense' })).toThrow();
    expect(await get(server.url, trusting(second.cert))).toBe('done');
    await server.stop();
  });

  it('rejects when the address is in use', async () => {
    const server = await listen(answering(), { host: '127.0.0.1', port: 0 });
    await expect(listen(answering(), { host: '127.0.0.1', port: server.port })).rejects.toMatchObject({
      code: 'EADDRINUSE',
    });
    await server.stop();
  });

  describe.each<[string, { tls?: Tls }]>([
    ['over HTTP', {}],
    ['over TLS', { tls: await selfSigned(['127.0.0.1'], Date.now()) }],
  ])('clients that open connections and send nothing, %s,', (_, options) => {
    const openIdle = (port: number) => connect(port, '127.0.0.1').on('error', () => undefined);

    it('do not keep it from stopping', async () => {
      // Neither the timeout of the handshake nor the grace period may end the wait.
      const timeouts = vi.spyOn(TLSSocket.prototype, 'setTimeout').mockReturnThis();
      onTestFinished(() => timeouts.mockRestore());
      const server = await listen(answering(), { host: '127.0.0.1', port: 0, ...options });
      const socket = openIdle(server.port);
      await once(socket, 'connect');
      // Connections are accepted in order, so after this answer the server has the idle one.
      await get(server.url, options.tls && trusting(options.tls.cert));
      await Promise.all([server.stop(3_600_000), once(socket, 'close')]);
      expect(socket.bytesRead).toBe(0);
    });

    it('do not lock others out', async () => {
      const server = await listen(answering(), { host: '127.0.0.1', port: 0, maxConnections: 10, ...options });
      const idle = Array.from({ length: 30 }, () => openIdle(server.port));
      await Promise.all(idle.map((socket) => once(socket, 'connect')));
      expect(await get(server.url, options.tls && trusting(options.tls.cert))).toBe('done');
      await vi.waitUntil(() => idle.filter((socket) => socket.destroyed).length > 10, 30_000);
      // The limit has closed the oldest. A timeout would have closed all.
      expect(idle.at(-1)?.destroyed).toBe(false);
      for (const socket of idle) socket.destroy();
      await server.stop();
    });
  });
});

describe('the start of the Node server', () => {
  const start = (settings: Readonly<Record<string, string>>) =>
    spawnSync(process.execPath, ['dist/node/index.mjs'], {
      env: { PATH: process.env['PATH'], POSTERN_STORE: 'dist', POSTERN_PORT: '0', ...settings },
      encoding: 'utf8',
      timeout: 30_000,
    });

  it.each<[string, Readonly<Record<string, string>>, string]>([
    ['no store', { POSTERN_STORE: '' }, 'POSTERN_STORE must be'],
    ['no port', { POSTERN_PORT: 'web' }, 'POSTERN_PORT must be'],
    [
      'no certificate',
      { POSTERN_TLS_CERT: 'package.json', POSTERN_TLS_KEY: 'package.json' },
      'POSTERN_TLS_CERT and POSTERN_TLS_KEY cannot be used',
    ],
    ['no number of threads', { POSTERN_THREADS: '1.5' }, 'POSTERN_THREADS must be'],
    ['client certificates without TLS', { POSTERN_TLS_CLIENT_CA: 'ca.crt' }, 'needs a server certificate'],
    ['an address of another machine', { POSTERN_HOST: '192.0.2.1' }, 'listen EADDRNOTAVAIL'],
  ])('says in one line why it fails: %s', (_, settings, reason) => {
    const { status, stdout, stderr } = start(settings);
    expect({ status, stdout }).toEqual({ status: 2, stdout: '' });
    expect(stderr).toMatch(/^postern cannot start: .*\n$/);
    expect(stderr).toContain(reason);
  });
});

it('the console answers odd paths', async () => {
  const server = await servePages({ built: new URL('../../dist/', import.meta.url) }, 0);
  const status = (path: string) =>
    new Promise((resolve, reject) => {
      const asked = httpRequest(server.url, { path }, (response) => resolve(response.resume().statusCode));
      asked.on('error', reject).end();
    });
  expect([await status('//'), await status('/?a')]).toEqual([404, 200]);
  await server.stop();
});

describe('the log of the Node server', () => {
  it('may lose its reader: the server goes on', async () => {
    const server = await startNode({ POSTERN_CLUSTERS: 'unknown' });
    server.listening?.log.destroy();
    const get = (path: string) => server.send({ method: 'GET', path, headers: {}, body: '' });
    // each writes a line that says what the server looked for
    for (let count = 0; count < 3; count++) expect(await get('/readyz')).toMatchObject({ status: 503 });
    expect(await get('/healthz')).toMatchObject({ status: 200 });
    expect(await server.stop()).toBe(0);
  });

  it('loses lines when its reader is too slow, and says how many', async () => {
    const texts: string[] = [];
    const taken: (() => void)[] = [];
    const output = new Writable({
      decodeStrings: false,
      write: (text: string, _encoding, next) => {
        texts.push(text);
        taken.push(next);
      },
    });
    const log = createLog(output);
    const message = 'x'.repeat(1_000);
    const write = async (count: number): Promise<void> => {
      for (let index = 0; index < count; index++) log({ event: 'error', message });
      await nextTurn();
    };
    await write(5_000);
    await write(7);
    for (const next of taken.splice(0)) next();
    await write(1);
    const events = texts.map((text) =>
      text
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line)),
    );
    expect(events.map((lines) => lines.length)).toEqual([5_000, 2]);
    expect(events[1]).toMatchObject([{ event: 'lost-lines', count: 7 }, { event: 'error' }]);
  });
});

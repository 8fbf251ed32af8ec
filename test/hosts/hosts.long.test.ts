/** The hosts are as hard on a function as the platforms are. Small functions show that here, in place of postern. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { startLambdaHost } from './lambda.ts';
import { lambdaRuntime } from './lambda-runtime.ts';
import { send } from './send.ts';
import { startWorkerHost } from './worker.ts';

async function folderWith(source) {
  const folder = temporaryFolder('host');
  await writeFile(join(folder, 'index.mjs'), source);
  return folder;
}

/** The bodies of the responses to requests that follow each other. */
async function bodiesOf(host, paths) {
  const bodies = [];
  for (const path of paths) bodies.push((await send(host, { path })).body);
  return bodies;
}

describe.skipIf(!(await lambdaRuntime()))('Lambda', () => {
  async function hostOf(expression, options) {
    const task = await folderWith(`import { Agent, get } from 'node:http';
      const agent = new Agent({ keepAlive: true });
      let calls = 0;
      export const handler = async (event) => ({ statusCode: 200, body: String(await (${expression})) });`);
    const host = await startLambdaHost(options);
    onTestFinished(host.stop);
    await host.deploy({}, { task, Handler: 'index.handler' });
    return host;
  }

  it('an instance runs Node 24, is frozen after a response, and keeps its state until it is killed', async () => {
    const host = await hostOf('[parseInt(process.versions.node), ++calls]');
    expect(await bodiesOf(host, ['/', '/'])).toEqual(['24,1', '24,2']);
    await expect
      .poll(() => readFile(`/proc/${host.pids()}/status`, 'utf8'), { timeout: 30_000 })
      .toContain('(stopped)');

    await host.kill();
    expect(await bodiesOf(host, ['/'])).toEqual(['24,1']);
  });

  it('the time of the first event is before the start of its instance', async () => {
    const host = await hostOf('event.requestContext.timeEpoch < performance.timeOrigin');
    expect(await bodiesOf(host, ['/', '/'])).toEqual(['true', 'false']);
  });

  it('each waiting request holds an instance, and one beyond the quota gets 429', async () => {
    const host = await hostOf('new Promise((resolve) => setTimeout(resolve, 60_000))', { quota: 2 });
    const waiting = [send(host), send(host)];
    await vi.waitUntil(() => host.pids().length === 2, 30_000);
    expect((await send(host)).status).toBe(429);

    await host.kill();
    expect(await Promise.all(waiting)).toMatchObject([{ status: 502 }, { status: 502 }]);
  });

  it('a payload above 6 MB is refused in both directions', async () => {
    const host = await hostOf(`'x'.repeat(7e6)`);
    expect((await send(host, { method: 'POST', body: 'x'.repeat(5e6) })).status).toBe(413);
    expect((await send(host)).status).toBe(502);
  });

  it('an instance learns of a dropped connection only when it uses it', async () => {
    const host = await hostOf(`new Promise((resolve) =>
      get(process.env.AWS_ENDPOINT_URL, { agent })
        .on('response', (response) => response.resume().on('close', () => resolve('answered')))
        .on('error', ({ code }) => resolve(code)))`);
    await send(host);
    host.dropIdleConnections();
    expect(await bodiesOf(host, ['/', '/'])).toEqual(['ECONNRESET', 'answered']);
  });
});

describe('Workers', () => {
  async function hostOf(statements, options) {
    const code = await folderWith(`let calls = 0;
      async function run(path, { BUNDLES }, context) { ${statements} }
      export default {
        fetch: async ({ url }, ...rest) => new Response(await run(url.split('/')[3], ...rest).catch(String)),
      };`);
    const host = await startWorkerHost({ isolates: 1, ...options });
    onTestFinished(host.stop);
    await host.deploy({}, code);
    return host;
  }

  it('isolates share nothing, and lose their state when they are killed', async () => {
    const host = await hostOf('return ++calls', { isolates: 2 });
    expect(await bodiesOf(host, ['/', '/', '/'])).toEqual(['1', '1', '2']);

    await host.kill();
    expect(await bodiesOf(host, ['/'])).toEqual(['1']);
  });

  it('work after a response ends only through waitUntil', async () => {
    const host = await hostOf(`const work = scheduler.wait(500).then(() => BUNDLES.put('facts/' + path, 'x'));
      if (path === 'kept') context.waitUntil(work);`);
    await bodiesOf(host, ['/lost', '/kept']);
    await expect.poll(() => host.store.list(''), { timeout: 30_000 }).toEqual(['facts/kept']);
  });

  it('each request has 32 invocations, its own included', async () => {
    const host = await hostOf(`for (let call = 0; call < path; call++) await BUNDLES.get('a'); return 'done'`);
    expect(await bodiesOf(host, ['/32', '/31'])).toEqual([expect.stringContaining('Too many invocations'), 'done']);
  });

  it('R2 refuses a second write of a key within a second', async () => {
    const host = await hostOf(`await BUNDLES.put('facts/' + path, 'x'); return 'stored'`);
    host.bucket.now = () => 0;
    expect(await bodiesOf(host, ['/a', '/b', '/a'])).toEqual(['stored', 'stored', expect.stringContaining('(10058)')]);

    host.bucket.now = () => 1000;
    expect(await bodiesOf(host, ['/a'])).toEqual(['stored']);
  });

  it('with the same seed, the same calls of R2 fail', async () => {
    const run = async () =>
      bodiesOf(await hostOf(`return BUNDLES.get('a')`, { errorRate: 0.5, seed: 7 }), Array(8).fill('/'));
    const first = await run();
    expect(first).toEqual(expect.arrayContaining(['', expect.stringContaining('(10001)')]));
    expect(await run()).toEqual(first);
  });
});

/** One isolate of the Worker, in a workerd process of its own, beside the store Worker. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFile, cp, readdir, rm, writeFile } from 'node:fs/promises';
import { request } from 'node:http';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { collectLogs } from './common.ts';

const WORKERD: string = createRequire(resolve('node_modules/miniflare/package.json'))('workerd').default;

/**
 * The main module, which adds what Cloudflare has and workerd lacks. A request may have 32 invocations: the Worker's
 * own, and one for each call of the store Worker. Data points for Analytics Engine go to the log.
 */
const ENTRY = `
import { AsyncLocalStorage } from 'node:async_hooks';
import worker from './index.mjs';

const requests = new AsyncLocalStorage();
const METRICS = { writeDataPoint: (dataPoint) => console.log(JSON.stringify({ dataPoint })) };

function counted(service) {
  const call = (method) => async (...args) => {
    if (++requests.getStore().invocations <= 32) return service[method](...args);
    console.log(JSON.stringify({ exceeded: 'invocations' }));
    throw new Error('Too many invocations of Workers in one request.');
  };
  return { get: call('get'), put: call('put'), list: call('list') };
}

export default {
  fetch(request, { STORE_WORKER, ...env }, context) {
    const bindings = { ...env, METRICS, ...(STORE_WORKER && { BUNDLES: counted(STORE_WORKER) }) };
    return requests.run({ invocations: 1 }, () => worker.fetch(request, bindings, context));
  },
};`;

/** What the Worker's `BUNDLES` can be. */
const BINDINGS = {
  'store worker': ['(name = "STORE_WORKER", service = "store")'],
  bucket: ['(name = "BUNDLES", r2Bucket = "r2")'],
  none: [],
};

function formatConfig({ variables, binding, compatibilityFlags, r2Port }, files: readonly string[]): string {
  const modules = ['entry.mjs', ...files].map((name) => `(name = "${name}", esModule = embed "${name}")`);
  const texts = Object.entries(variables).map(([name, text]) => `(name = "${name}", text = ${JSON.stringify(text)})`);
  return `using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (
  sockets = [(name = "http", address = "127.0.0.1:0", http = (), service = "postern")],
  services = [
    (name = "internet", network = (allow = ["127.0.0.0/8"])),
    (name = "r2", external = (address = "127.0.0.1:${r2Port}", http = ())),
    (name = "store", worker = (
      compatibilityDate = "2026-04-01",
      modules = [(name = "store.mjs", esModule = embed "store.mjs")],
      bindings = [${BINDINGS.bucket}],
    )),
    (name = "postern", worker = (
      compatibilityDate = "2026-04-01",
      compatibilityFlags = ${JSON.stringify(['nodejs_als', ...compatibilityFlags])},
      modules = [${modules}],
      bindings = [${[...BINDINGS[binding], ...texts]}],
    )),
  ],
);`;
}

/** Resolves when the isolate listens. Rejects with the log if workerd ends before that. */
export async function startIsolate(deployment, logs: object[]) {
  const cwd = temporaryFolder('isolate');
  await cp(deployment.code, cwd, { recursive: true });
  const files = (await readdir(cwd)).filter((name) => name.endsWith('.mjs'));
  await copyFile('dist/worker-store/index.mjs', join(cwd, 'store.mjs'));
  await writeFile(join(cwd, 'entry.mjs'), ENTRY);
  await writeFile(join(cwd, 'config.capnp'), formatConfig(deployment, files));

  const stdio = ['ignore', 'pipe', 'pipe', 'pipe'];
  const child = spawn(WORKERD, ['serve', 'config.capnp', '--control-fd=3'], { cwd, stdio });
  collectLogs(child, logs);
  const ended = once(child, 'close').then(() => rm(cwd, { recursive: true }));
  const listening = await Promise.race([once(child.stdio[3], 'data'), ended]);
  if (!listening) throw new Error(`the Worker did not start: ${JSON.stringify(logs)}`);
  const { port } = JSON.parse(listening[0]);

  return {
    pid: child.pid,

    async send({ body, ...head }) {
      // workerd closes a connection after a few idle seconds, which would race with its next use.
      const sending = request({ ...head, host: '127.0.0.1', port, agent: false });
      const [response] = await once(sending.on('error', () => undefined).end(body), 'response');
      const { connection: _, ...headers } = response.headers;
      return { status: response.statusCode, headers, body: await buffer(response) };
    },

    kill() {
      child.kill('SIGKILL');
      return ended;
    },
  };
}

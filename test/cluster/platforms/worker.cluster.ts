/** The same with a Cloudflare Worker: `wrangler dev` runs it in workerd, with a local R2 bucket, offline. */

import { execFile, spawn } from 'node:child_process';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Miniflare } from 'miniflare';
import { afterAll, beforeAll, expect, inject, it, vi } from 'vitest';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { type ClusterAccess, freePort } from '../harness/cluster.ts';
import { soon } from '../harness/soon.ts';

const run = promisify(execFile);
const root = fileURLToPath(new URL('../../..', import.meta.url));
const WRANGLER = join(root, 'node_modules/wrangler/bin/wrangler.js');

let cluster: ClusterAccess;
let parent = '';
let stop = (): unknown => undefined;

beforeAll(async () => {
  cluster = await borrowCluster();
  parent = temporaryFolder('worker');
});
afterAll(async () => {
  stop();
  await cluster?.stop();
});

/** What `wrangler r2 object put --local` does, without a start of wrangler for each object. The contents are in Latin-1. */
async function putIntoBucket(folder: string, objects: ReadonlyMap<string, string>): Promise<void> {
  const r2Persist = join(folder, '.wrangler/state/v3/r2');
  const miniflare = new Miniflare({ modules: true, script: '', cf: false, r2Buckets: ['policies'], r2Persist });
  try {
    const bucket = await miniflare.getR2Bucket('policies');
    for (const [name, content] of objects) await bucket.put(name, new Uint8Array(Buffer.from(content, 'latin1')));
  } finally {
    await miniflare.dispose();
  }
}

it('a cluster gets its policies from the Worker', async () => {
  const folder = join(parent, 'edge');
  const options = {
    cwd: folder,
    env: {
      ...process.env,
      HOME: parent,
      CI: '1',
      WRANGLER_SEND_METRICS: 'false',
      KUBECONFIG: cluster.kubeconfig,
      PATH: `${inject('programs')}:${process.env['PATH']}`,
    },
  };
  const postern = (...args: readonly string[]) => run(join(root, 'dist/postern.mjs'), [...args], options);
  await run(join(root, 'dist/postern.mjs'), ['init', folder, '--store', 'r2://0123456789abcdef/policies']);

  // The S3 API of R2 is not part of workerd: the command writes to a folder, and its files are put into the local bucket.
  const port = await freePort();
  const { cert, key } = await selfSigned(['127.0.0.1'], Date.now());
  await writeFile(join(folder, 'tls.crt'), cert);
  await writeFile(join(folder, 'tls.key'), key);
  const project = (await readFile(join(folder, 'postern.yaml'), 'utf8'))
    .replace(/^store: .*$/m, 'store: store')
    .replace(/^# url: .*$/m, `url: https://127.0.0.1:${port}\ncertificate: tls.crt`);
  await writeFile(join(folder, 'postern.yaml'), project);
  const settings = await readFile(join(folder, 'wrangler.toml'), 'utf8');
  await writeFile(
    join(folder, 'wrangler.toml'),
    settings.replace('POSTERN_REFRESH_SECONDS = "15"', 'POSTERN_REFRESH_SECONDS = "1"'),
  );
  const copied = new Map<string, string>();
  const copy = async (): Promise<void> => {
    const files = await readdir(join(folder, 'store'), { recursive: true, withFileTypes: true });
    const changed = new Map<string, string>();
    for (const file of files.filter((one) => one.isFile() && !one.name.startsWith('.'))) {
      const path = join(file.parentPath, file.name);
      const content = await readFile(path, 'latin1');
      const name = path.slice(join(folder, 'store').length + 1);
      if (copied.get(name) !== content) changed.set(name, content);
      copied.set(name, content);
    }
    if (changed.size > 0) await putIntoBucket(folder, changed);
  };

  /** For a command that waits until the function has read what it writes. */
  const whileCopying = async (...args: readonly string[]): Promise<void> => {
    const command = postern(...args);
    const ended = Promise.allSettled([command]);
    while (!(await Promise.race([ended, sleep(100)]))) await copy();
    await copy();
    await command;
  };

  await postern('publish');
  await copy();
  const secure = ['--local-protocol=https', '--https-key-path=tls.key', '--https-cert-path=tls.crt'];
  const args = [
    WRANGLER,
    'dev',
    '-c=wrangler.toml',
    '-c=wrangler.store.toml',
    `--port=${port}`,
    '--ip=127.0.0.1',
    '--inspector-port=0',
    ...secure,
  ];
  const worker = spawn(process.execPath, args, { ...options, stdio: 'ignore', detached: true });
  stop = () => worker.pid && process.kill(-worker.pid);

  // `connect` waits until the function knows the cluster. On a busy machine copying takes longer, and it says to run it again.
  const connect = () => whileCopying('connect', 'prod', '--context', 'prod');
  await connect().catch((error: Error) =>
    error.message.includes('cannot serve prod yet') ? connect() : Promise.reject(error),
  );
  await cluster.kubectl(['apply', '-f', join(folder, 'prod-webhooks.yaml')]);
  await vi.waitFor(
    async () => {
      const { stderr } = await run(
        'kubectl',
        ['--context=prod', 'run', 'web', '--image=app:latest', '--dry-run=server'],
        options,
      );
      expect(stderr).toContain('images without a fixed version: app:latest');
    },
    { timeout: 60_000, interval: 500 },
  );
  expect((await postern('doctor', 'prod')).stdout).toMatch(/^ok .*probe: enforcing/m);

  const warning = async (): Promise<string> => {
    const pod = ['--context=prod', 'run', 'web', '--image=app:latest', '--dry-run=server'];
    return (await run('kubectl', pod, options)).stderr;
  };
  await rm(join(folder, 'policies', 'latest-tag'), { recursive: true });
  await run(join(root, 'dist/postern.mjs'), ['add', 'probes', '--to', join(folder, 'policies')], options);
  await postern('publish', '--allow-any-loss');
  await copy();
  await soon(async () => expect(await warning()).not.toContain('without a fixed version'));
  await postern('rollback', 'stable');
  await copy();
  await soon(async () => expect(await warning()).toContain('without a fixed version'));

  await whileCopying('rotate', 'prod');
  await cluster.kubectl(['apply', '-f', join(folder, 'prod-webhooks.yaml')]);
  expect((await postern('rotate', 'prod')).stdout).toContain('uses its new token');
  await copy();
  await soon(async () => expect(await warning()).toContain('without a fixed version'));

  await cluster.kubectl(['delete', 'validatingwebhookconfiguration,mutatingwebhookconfiguration', '--all']);
  expect((await postern('disconnect', 'prod')).stdout).toContain('prod is disconnected');
});

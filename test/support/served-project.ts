/** A project of the built command with `postern serve` as its function, and one exported cluster, `prod`. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { dirname, join, resolve } from 'node:path';
import { expect } from 'vitest';
import { parse, stringify } from 'yaml';
import { sendRequest } from '#runtime/serve/node';
import { object, policy, requestOf } from './fixtures/manifests.ts';
import { temporaryFolder } from './temporary-folder.ts';

export async function freePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return port;
}

/** Its policy denies the ConfigMap `debug`. `variables` are added to the environment of each command, and `folders` to its PATH. */
export async function servedProject(variables = {}, folders = []) {
  const home = temporaryFolder('served-project');
  const folder = join(home, 'fleet');
  await mkdir(folder);
  await symlink(resolve('dist/postern.mjs'), join(home, 'postern'));
  const env = {
    HOME: home,
    PATH: [home, ...folders, process.env['PATH']].join(':'),
    POSTERN_THREADS: '1',
    ...variables,
  };
  const read = (path) => readFileSync(join(folder, path), 'utf8');
  let server: ReturnType<typeof spawn> | undefined;

  const project = {
    folder,
    env,
    publicKeys: () => parse(read('postern.yaml')).publicKeys,
    async run(script, code = 0) {
      const { status, printed } = await new Promise((done) =>
        execFile('bash', ['--norc', '-euo', 'pipefail', '-c', script], { cwd: folder, env }, (error, out, err) =>
          done({ status: error?.code ?? 0, printed: out + err }),
        ),
      );
      expect(status, `${script}\n${printed}`).toBe(code);
      return printed;
    },
    async write(path, text) {
      await mkdir(dirname(join(folder, path)), { recursive: true });
      await writeFile(join(folder, path), text);
    },
    async stop() {
      if (server?.kill('SIGKILL')) await once(server, 'exit');
    },
    /** Starts a new instance of the function, which trusts the keys that postern.yaml has now. */
    async deploy() {
      await project.stop();
      server = spawn(join(home, 'postern'), ['serve'], { cwd: folder, env, stdio: 'ignore' });
      await expect.poll(async () => (await call(`${url}/healthz`)).status, { timeout: 30_000 }).toBe(200);
    },
    /** Sends a ConfigMap to the webhook that the cluster got from the first sync. */
    async verdict(name) {
      const review = {
        apiVersion: 'admission.k8s.io/v1',
        kind: 'AdmissionReview',
        request: requestOf(object('ConfigMap', name)),
      };
      const { status, text } = await call(webhookUrl, JSON.stringify(review));
      if (status !== 200) return `status ${status}`;
      return JSON.parse(text).response.allowed ? 'admitted' : 'denied';
    },
  };

  const url = `https://127.0.0.1:${await freePort()}`;
  await project.run(`postern init . --url ${url} && rm -r policies`);
  const certificate = read('.postern/tls.crt');
  const call = (address, body) =>
    sendRequest(address, { certificate, timeoutMs: 10_000, body, headers: { 'content-type': 'application/json' } });

  const settings = { ...parse(read('postern.yaml')), out: 'out', clusters: { prod: { kubernetes: '1.34' } } };
  await project.write('postern.yaml', stringify(settings));
  const manifests = [policy('names', "object.metadata.name != 'debug'")].flat();
  await project.write('policies/names.yaml', manifests.map((manifest) => stringify(manifest)).join('---\n'));
  await project.deploy();
  await project.run('postern sync');

  const [, token] = /POSTERN_TOKEN: "?(\w+)/.exec(read('.postern/clusters/prod.yaml'));
  const urls = read('out/prod/webhooks.yaml').match(/https:\/\/127\S+\/validate[^\s"']*/g);
  const webhookUrl = urls.find((one) => !one.includes('probe')).replace(/\$\{POSTERN_TOKEN\}/, token);
  return project;
}

/** The three ways of docs/deploy/local.md, started and called as a user does. */
import { exec, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { postern } from '#apps/cli/postern.ts';
import { patternOf } from '../support/documentation.ts';
import { testIo } from '../support/fake-io.ts';
import { validating, validation } from '../support/fixtures/policies.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const soon = (check) => vi.waitFor(check, { timeout: 120_000, interval: 100 });
const shell = async (line) => (await promisify(exec)(line, { env: { PATH: process.env.PATH } })).stdout;

const WITH_FACTS = `${validating({
  spec: `paramKind: {apiVersion: v1, kind: ConfigMap}\n${validation('false', '\n  messageExpression: namespaceObject.metadata.labels.env + "-" + params.data.word')}`,
  binding: 'validationActions: [Deny]\nparamRef: {name: words, parameterNotFoundAction: Allow}',
})}
---
{apiVersion: v1, kind: Namespace, metadata: {name: default, labels: {env: prod}}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: words, namespace: default}, data: {word: only}}
`;

describe.each(['npm run dev --', 'npm run dev -- --lambda', 'dist/postern.mjs serve -f'])(
  '%s',
  { shuffle: false },
  (command) => {
    let [folder, child, closed, curls, printed] = [undefined, undefined, undefined, [], ''];
    const policyFile = () => join(folder, 'no-host-network.yaml');
    const validate = () => shell(curls[0]);

    beforeAll(async () => {
      folder = temporaryFolder('dev');
      await cp('examples/policies', folder, { recursive: true });

      // The last two are settings of a real deployment, which must not count.
      const env = {
        PATH: process.env.PATH,
        npm_config_update_notifier: 'false',
        POSTERN_LOG_USERS: 'true',
        POSTERN_PREFIX: 'prod',
        AWS_REGION: '?',
      };
      child = spawn('bash', ['-c', `exec ${command} ${folder} --port 0 2>&1`], { env, detached: true });
      closed = once(child, 'close');
      child.stdout.on('data', (text) => {
        printed += text;
      });
      await soon(() => expect(printed).toMatch(/^curl .*pod\.json$/m));
      curls = printed.match(/^curl .*/gm);
    });

    afterAll(async () => {
      // As Ctrl-C does.
      process.kill(-child.pid, 'SIGINT');
      await closed;
    });

    it('prints curl lines for loopback that get a denial and a patch', async () => {
      expect(printed).toMatch(/listen\w+ on http:\/\/127\.0\.0\.1:/);
      expect(JSON.parse(await validate()).response.allowed).toBe(false);
      expect(JSON.parse(await shell(curls[1])).response.patchType).toBe('JSONPatch');
    });

    it('logs who was denied, as POSTERN_LOG_USERS asks', async () => {
      await validate();
      await soon(() => expect(printed).toMatch(/"result":"denied".*"user":"developer"/));
    });

    it.each([0, 1])("answers the README's curl %i as it shows", async (index) => {
      const examples = (await readFile('README.md', 'utf8')).matchAll(/^(curl .*?)\n```\n\n```text\n(.*?)\n```/gms);
      const [, line, shown] = [...examples][index];
      // Only `serve` has another cluster and token.
      const ownPart = command.includes('serve') ? /http:\S+(?=\/(validate|mutate))/ : /http:\/\/[^/]+/;
      expect(`${await shell(line.replace(ownPart, ownPart.exec(curls[0])[0]))}\n`).toMatch(patternOf(shown));
    });

    it.runIf(command.startsWith('npm'))('says what to send at the address that it prints', async () => {
      const [address] = /http:\/\/[\d.]+:\d+/.exec(printed);
      for (const [method, status] of [
        ['GET', 200],
        ['POST', 404],
      ]) {
        const response = await fetch(address, { method });
        expect([response.status, await response.text()]).toEqual([status, expect.stringContaining(curls[0])]);
      }
      expect(printed).not.toMatch(/warning/i);
    });

    it('after a broken edit, prints the error and keeps the last good policies', async () => {
      await writeFile(policyFile(), validating({ spec: validation('true and true') }));
      await soon(() => expect(printed).toMatch(/write `&&`.*the last good policies stay/s));
      expect(await validate()).toContain('the host network is not allowed');
    });

    it('after a good edit, decides by it, with the Namespace and the param among the files', async () => {
      await writeFile(policyFile(), WITH_FACTS);
      await soon(async () => expect(await validate()).toContain('denied request: prod-only'));
    });

    it('after a file is deleted, no longer has its policy', async () => {
      await rm(policyFile());
      await soon(async () => expect(await validate()).toContain('"allowed":true'));
    });
  },
);

it.each([
  ['--bundle a.gz', 'give either --policies or --bundle'],
  ['--facts a.yaml', '--facts is for --bundle'],
  ['--url http://localhost:1', '--url must be like'],
  ['--webhooks a.yaml --http', 'only HTTPS'],
  ['--webhooks a.yaml --host 127.0.0.1', 'needs the --url'],
  ['--webhooks missing/a.yaml --port 0', 'cannot write'],
])('`serve -f` with %s is bad input', async (flags, message) => {
  const io = testIo();
  io.interrupt();
  expect(await postern(['serve', '-f', 'examples/policies', ...flags.split(' ')], io)).toBe(2);
  expect(io.errors()).toContain(message);
});

it('`serve --webhooks` does not overwrite a file that it has not written', async () => {
  const folder = temporaryFolder('dev');
  const file = join(folder, 'mine.yaml');
  await writeFile(file, 'mine');

  const io = testIo();
  io.interrupt();
  expect(await postern(['serve', '-f', 'examples/policies', '--port', '0', '--webhooks', file], io)).toBe(2);
  expect(await readFile(file, 'utf8')).toBe('mine');
});

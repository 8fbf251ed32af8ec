/** A `kubectl` for the simulated cluster of ../operations/fake-cluster.ts, so that whole commands can reach it. */
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { onTestFinished } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { referenceOf } from '#cluster-client';
import { sendRequest } from '#runtime/serve/node';
import { fakeCluster } from '../../fleet/operations/fake-cluster.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** It hands its arguments and input to the test's process, and prints the answer. */
const script = (socket) => `#!${process.execPath}
const args = process.argv.slice(2);
const input = args.includes('--filename=-') ? require('fs').readFileSync(0, 'utf8') : '';
const socket = require('net').connect(${JSON.stringify(socket)}).end(JSON.stringify({ args, input }));
require('stream/consumers').json(socket).then(({ out = '', err = '', code = 0 }) => {
  process.stdout.write(out);
  process.stderr.write(err);
  process.exitCode = code;
});
`;

const STRING = { type: 'string' } as const;
const OPTIONS = { context: STRING, namespace: STRING, filename: { ...STRING, short: 'f' } } as const;

/** Returns the environment in which `kubectl` reaches a new cluster. That trusts the certificate in `certificateFile`. */
export async function simulatedCluster(certificateFile: string) {
  const callWebhook = async (url, { body }) =>
    sendRequest(url, { body, certificate: await readFile(certificateFile, 'utf8'), timeoutMs: 10_000 });
  const cluster = fakeCluster('prod', callWebhook);

  const bin = temporaryFolder('kubectl');
  const server = createServer({ allowHalfOpen: true }, async (socket) => {
    const request = JSON.parse(await text(socket.iterator({ destroyOnReturn: false })));
    const reply = await answer(cluster, request).catch(({ message }) => ({ err: message, code: 1 }));
    socket.end(JSON.stringify(reply));
  });
  await once(server.listen(join(bin, 'socket')), 'listening');
  onTestFinished(() => void server.close());

  await writeFile(join(bin, 'kubectl'), script(join(bin, 'socket')), { mode: 0o755 });
  return { PATH: `${bin}:${process.env['PATH']}` };
}

async function answer({ client, server, objects }, { args, input }) {
  const { values, positionals } = parseArgs({ args, options: OPTIONS, strict: false, allowPositionals: true });
  const [verb, subject, name] = positionals;
  const source = values.filename && values.filename !== '-' ? await readFile(values.filename, 'utf8') : input;
  const given = parseAllDocuments(source).flatMap((document) => document.toJS()?.items ?? document.toJS() ?? []);
  const json = (value) => ({ out: JSON.stringify(value) });

  switch (verb) {
    case 'config':
      return json({ kind: 'Config', contexts: [{ name: 'prod' }], clusters: [{ cluster: { server } }] });
    case 'version':
      return json({ serverVersion: { gitVersion: 'v1.36.0', emulationMinor: '36' } });
    case 'get': {
      const query = { resource: subject, namespace: values.namespace, name: values['field-selector']?.split('=')[1] };
      return json({ items: await (subject ? client.list(query) : client.get(given.map(referenceOf))) });
    }
    case 'apply':
      if (!values['dry-run']) await client.apply(given);
      return {};
    case 'delete':
      if (subject) objects.delete(`${subject} ${name}`);
      await client.delete(given.map(referenceOf));
      return {};
    case 'create': {
      const { isAdmitted, text: err } = await client.dryRun(given[0]);
      return isAdmitted ? { out: `created/${given[0].metadata.name}`, err } : { err, code: 1 };
    }
    default:
      throw new Error(`the simulated kubectl lacks: ${args.join(' ')}`);
  }
}

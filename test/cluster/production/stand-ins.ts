/** Programs for the PATH that a function of the test answers: `gh`, `aws` and the like. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';

const client = (name, port) => `#!${process.execPath}
const call = { name: '${name}', args: process.argv.slice(2), cwd: process.cwd(), env: process.env, input: require('node:fs').readFileSync(0, 'utf8') };
require('node:http').request('http://127.0.0.1:${port}', { method: 'POST' }, (answer) => {
  process.exitCode = answer.statusCode === 200 ? 0 : 1;
  answer.pipe(process.exitCode ? process.stderr : process.stdout);
}).end(JSON.stringify(call));
`;

/**
 * Writes a program into `folder` for each handler. That gets `{args, cwd, env, input, flag(name)}`, and returns what to print, or throws
 * for the exit code 1. A JSON value is filtered by the `--jq` of the call, with the real jq.
 */
export async function startStandIns(folder, jq, handlers) {
  const server = createServer(async (request, response) => {
    const call = await json(request);
    const flag = (name) => (call.args.includes(name) ? call.args[call.args.indexOf(name) + 1] : undefined);
    try {
      const result = (await handlers[call.name]({ ...call, flag })) ?? '';
      const input = JSON.stringify(result);
      response.end(flag('--jq') ? execFileSync(join(jq, 'jq'), ['-r', flag('--jq')], { input }) : result);
    } catch (error) {
      response.writeHead(500).end(`${call.name} ${call.args.join(' ')}: ${error.message}\n`);
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  await mkdir(folder, { recursive: true });
  for (const name of Object.keys(handlers))
    await writeFile(join(folder, name), client(name, server.address().port), { mode: 0o755 });
  return () => server.close().closeAllConnections();
}

/** A handler that takes the first row whose key the arguments begin with. Any other call fails. */
export const byCommand = (rows) => (call) => {
  const found = Object.keys(rows).find((start) => `${call.args.join(' ')} `.startsWith(`${start} `));
  if (found === undefined) throw new Error('the stand-in does not know this call');
  return rows[found](call);
};

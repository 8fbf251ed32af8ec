/** Programs for the PATH that a function of the test answers: `gh`, `aws` and the like. */
import { execFileSync } from 'node:child_process';
import { on, once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { memo } from '#engine/values';

/** In bash, because a script makes dozens of calls, and Node starts slowly. Each field of the request ends with a zero byte. */
const client = (name, port) => `#!/usr/bin/env bash
exec 3<> /dev/tcp/127.0.0.1/${port}
{
  printf '%s\\0' ${name} "$PWD" "$(cat)" "$#" "$@"
  env -0
  printf '${END}'
} >&3
read -r code <&3
cat <&3 >&$((code + 1))
exit "$code"
`;
const END = 'end of the call';

async function readCall(socket) {
  let text = '';
  for await (const [chunk] of on(socket.setEncoding('utf8'), 'data')) {
    text += chunk;
    if (text.endsWith(END)) break;
  }
  const [name, cwd, input, count, ...rest] = text.split('\0').slice(0, -1);
  const env = Object.fromEntries(rest.slice(count).map((one) => one.split(/=(.*)/s, 2)));
  return { name, cwd, input, env, args: rest.slice(0, count) };
}

/** A script asks the same again and again, and a large process is slow to start another. */
const jqOutputs = memo(500);

function filtered(jq, filter, input) {
  return jqOutputs(`${filter}\0${input}`, () => execFileSync(join(jq, 'jq'), ['-r', filter], { input }));
}

/**
 * Writes a program into `folder` for each handler. That gets `{args, cwd, env, input, flag(name)}`, and returns what to print, or throws
 * for the exit code 1. A JSON value is filtered by the `--jq` of the call, with the real jq.
 */
export async function startStandIns(folder, jq, handlers) {
  const server = createServer(async (socket) => {
    const call = await readCall(socket);
    const flag = (name) => (call.args.includes(name) ? call.args[call.args.indexOf(name) + 1] : undefined);
    try {
      const result = (await handlers[call.name]({ ...call, flag })) ?? '';
      const output = flag('--jq') ? filtered(jq, flag('--jq'), JSON.stringify(result)) : result;
      socket.end(`0\n${output}`);
    } catch (error) {
      socket.end(`1\n${call.name} ${call.args.join(' ')}: ${error.message}\n`);
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  await mkdir(folder, { recursive: true });
  for (const name of Object.keys(handlers))
    await writeFile(join(folder, name), client(name, server.address().port), { mode: 0o755 });
  return () => void server.close();
}

/** A handler that takes the first row whose key the arguments begin with. Any other call fails. */
export const byCommand = (rows) => (call) => {
  const found = Object.keys(rows).find((start) => `${call.args.join(' ')} `.startsWith(`${start} `));
  if (found === undefined) throw new Error('the stand-in does not know this call');
  return rows[found](call);
};

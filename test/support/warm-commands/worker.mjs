/** A process of pool.ts. It runs the built command once for each message, as if it had been started for that. */
import { pathToFileURL } from 'node:url';

const { main } = await import(pathToFileURL(process.argv[2]).href);

/** What the command has printed since the last message: `[{ kind: 'out' | 'err', parts }]`. */
let printed = [];

function flush() {
  for (const { kind, parts } of printed) process.send({ kind, bytes: Buffer.concat(parts) });
  printed = [];
}

for (const [kind, stream] of Object.entries({ out: process.stdout, err: process.stderr })) {
  stream.write = (part) => {
    if (printed.length === 0) setImmediate(flush);
    if (printed.at(-1)?.kind !== kind) printed.push({ kind, parts: [] });
    printed.at(-1).parts.push(Buffer.from(part));
    return true;
  };
}

process.on('message', async ({ cwd, env, entry, args }) => {
  process.chdir(cwd);
  for (const name of Object.keys(process.env)) delete process.env[name];
  Object.assign(process.env, env);
  process.argv = [process.execPath, entry, ...args];

  await main(new URL('./', pathToFileURL(entry)));

  for (const stream of [process.stdout, process.stderr]) stream.removeAllListeners('error');
  flush();
  process.send({ kind: 'exit', code: process.exitCode });
});
process.on('disconnect', () => process.exit());
process.send({ kind: 'ready' });

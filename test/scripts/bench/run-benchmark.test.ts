import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runWithoutLeftovers } from '../../../scripts/bench/run-benchmark.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** It ends by itself after a minute, in case this test fails. */
const SERVER = `
  const server = net.createServer().listen(0, '127.0.0.1', () => console.log(server.address().port));
  setTimeout(process.exit, 60_000);`;

const FAILING_BENCHMARK = `
  const server = child_process.spawn(process.execPath, ['-e', ${JSON.stringify(SERVER)}]);
  server.stdout.once('data', (port) => {
    fs.writeFileSync(process.argv[1], port);
    process.exit(7);
  });`;

const isListening = (port) =>
  new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => resolve(socket.destroy() !== undefined));
    socket.on('error', () => resolve(false));
  });

// Windows has no process groups.
it.skipIf(process.platform === 'win32')(
  'a benchmark that fails keeps its exit code, and leaves no server',
  async () => {
    const portFile = join(temporaryFolder('benchmark'), 'port');

    expect(await runWithoutLeftovers(['-e', FAILING_BENCHMARK, portFile])).toBe(7);

    const port = Number.parseInt(await readFile(portFile, 'utf8'), 10);
    await expect.poll(() => isListening(port), { timeout: 10_000 }).toBe(false);
  },
);

/**
 * A global setup that runs the tests' commands in processes which have run others before. A new process spends about
 * nine tenths of its CPU time on loading and compiling code.
 *
 * It writes a `node` (client.sh) into a folder, which use-pool.ts puts first on the path. So a script starts `postern`
 * as a user does, and gets its output and exit code. Each process runs one command at a time, and is killed with its caller.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { TEST_PROCESS_FLAGS } from '../short-lived-node.ts';
import { type CommandRequest, type ProcessKind, parseRequest, processKindFor } from './request.ts';

/** Each keeps a few hundred MB. */
const MOST_IDLE = 6;

interface Worker {
  readonly child: ChildProcess;
  readonly kind: ProcessKind;
  readonly ready: Promise<unknown>;
  readonly ended: Promise<unknown>;
}

/** `node` is the program for all that does not run warm. Resolves to the folder of the new `node`, and to how to stop. */
export async function startCommandPool(node: string) {
  const folder = mkdtempSync(join(tmpdir(), 'postern-commands-'));
  const workers: Worker[] = [];
  /** The one that was used last comes first. */
  let idle: Worker[] = [];

  function startWorker(kind: ProcessKind): Worker {
    const child = fork('test/support/warm-commands/worker.mjs', [join(kind.build, 'command/start.mjs')], {
      execArgv: TEST_PROCESS_FLAGS,
      env: kind.env,
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    });
    const worker = { child, kind, ready: once(child, 'message'), ended: once(child, 'exit') };
    workers.push(worker);
    return worker;
  }

  function takeWorker(kind: ProcessKind): Worker {
    const found = idle.find((worker) => isDeepStrictEqual(worker.kind, kind) && worker.child.connected);
    idle = idle.filter((worker) => worker !== found);
    return found ?? startWorker(kind);
  }

  function putBack(worker: Worker): void {
    idle.unshift(worker);
    for (const { child } of idle.splice(MOST_IDLE)) child.kill('SIGKILL');
  }

  async function run(request: CommandRequest, worker: Worker, caller: Socket): Promise<void> {
    const { child } = worker;
    const kill = () => child.kill('SIGKILL');
    const reportCrash = () => caller.end('exit 70\n');
    caller.once('close', kill);
    child.once('exit', reportCrash);
    await worker.ready;

    child.on('message', ({ kind, bytes, code }) => {
      if (kind === 'exit') {
        caller.off('close', kill).end(`exit ${code}\n`);
        child.off('exit', reportCrash).removeAllListeners('message');
        putBack(worker);
      } else {
        const file = join(folder, randomUUID());
        writeFileSync(file, bytes);
        caller.write(`${kind} ${file}\n`);
      }
    });
    // A worker that was killed meanwhile takes no message.
    child.send(request, () => undefined);
  }

  function serve(caller: Socket): void {
    let text = '';
    caller.on('error', () => caller.destroy());
    caller.setEncoding('utf8').on('data', (part) => {
      text += part;
      const request = parseRequest(text);
      if (!request) return;

      const kind = processKindFor(request);
      if (kind) void run(request, takeWorker(kind), caller);
      else caller.end('refused\n');
    });
  }

  const server = createServer(serve);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const values = { pid: process.pid, port: server.address().port, node };
  const client = readFileSync('test/support/warm-commands/client.sh', 'utf8');
  const filled = client.replace(/@(pid|port|node)@/g, (_, name) => values[name]);
  writeFileSync(join(folder, 'node'), filled, { mode: 0o755 });

  async function stop(): Promise<void> {
    server.close();
    for (const { child } of workers) child.kill('SIGKILL');
    await Promise.all(workers.map(({ ended }) => ended));
    rmSync(folder, { recursive: true });
  }
  return { folder, stop };
}

/** It must come after the setup of short-lived-node.ts. In watch mode, the processes would keep the code of an earlier build. */
export default async function setup(project) {
  if (project.vitest.config.watch) return undefined;

  const { folder, stop } = await startCommandPool(process.env['POSTERN_TEST_NODE']);
  process.env['POSTERN_TEST_COMMANDS'] = folder;
  return stop;
}

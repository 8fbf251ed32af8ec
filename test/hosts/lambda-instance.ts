/** One instance of a Lambda function: AWS's runtime client in a process, and the Runtime API that it polls. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { collectLogs } from './common.ts';
import type { PackagedFunction } from './lambda-archive.ts';
import { type DropMode, startNetwork } from './lambda-network.ts';

/** The variables that Lambda itself sets. */
function reservedVariables(code: PackagedFunction) {
  const { task, Handler, FunctionName = 'postern', MemorySize = 128, LoggingConfig } = code;
  return {
    _HANDLER: Handler,
    LAMBDA_TASK_ROOT: task,
    AWS_EXECUTION_ENV: 'AWS_Lambda_nodejs24.x',
    AWS_LAMBDA_FUNCTION_NAME: FunctionName,
    AWS_LAMBDA_FUNCTION_VERSION: '$LATEST',
    AWS_LAMBDA_FUNCTION_MEMORY_SIZE: String(MemorySize),
    AWS_LAMBDA_INITIALIZATION_TYPE: 'on-demand',
    AWS_LAMBDA_LOG_FORMAT: LoggingConfig?.LogFormat ?? 'Text',
    AWS_LAMBDA_LOG_GROUP_NAME: `/aws/lambda/${FunctionName}`,
    AWS_LAMBDA_LOG_STREAM_NAME: randomUUID(),
    TZ: ':UTC',
  };
}

/** Resolves as soon as the process exists. It is frozen whenever it waits for an event. */
export async function startInstance({ runtime, code, variables }, logs: object[]) {
  /** The client's open request for the next event. */
  let poll: ServerResponse | undefined;
  /** What the handler returned for the last event, as JSON. */
  let result: string | undefined;
  let onRest = () => undefined;
  const nextRest = () => new Promise<void>((resolve) => (onRest = resolve));

  const api = createServer({ keepAliveTimeout: 0 }, async (request, response) => {
    if (request.url.endsWith('/invocation/next')) {
      child.kill('SIGSTOP');
      poll = response;
      return onRest();
    }

    const body = await text(request).catch(() => undefined);
    if (request.url.endsWith('/response')) result = body;
    response.writeHead(202).end();
  });
  await once(api.listen(0, '127.0.0.1'), 'listening');
  const network = await startNetwork(variables.AWS_ENDPOINT_URL, () => poll !== undefined);

  // A frozen process would outlive a test that is killed, so the kernel ends it with its parent.
  const child = spawn('setpriv', ['--pdeathsig=KILL', runtime.node, runtime.client], {
    cwd: code.task,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: {
      ...reservedVariables(code),
      HOME: code.task,
      ...variables,
      AWS_ENDPOINT_URL: network.endpoint,
      AWS_LAMBDA_RUNTIME_API: `127.0.0.1:${api.address().port}`,
    },
  });
  collectLogs(child, logs);
  const ended = once(child, 'close').then(() => {
    instance.isAlive = false;
    api.close().closeAllConnections();
    network.close();
    onRest();
  });

  const instance = {
    pid: child.pid,
    isAlive: true,
    /** Resolves when the start has ended, also by a failure. */
    started: nextRest(),
    ended,

    /** Takes and returns JSON. `undefined` if the handler threw, or the process has ended. */
    async invoke(event: string): Promise<string | undefined> {
      await instance.started;
      if (!instance.isAlive) return undefined;

      const timeoutMs = (code.Timeout ?? 30) * 1000;
      poll.writeHead(200, {
        'content-type': 'application/json',
        'lambda-runtime-aws-request-id': randomUUID(),
        'lambda-runtime-deadline-ms': Date.now() + timeoutMs,
        'lambda-runtime-invoked-function-arn': 'arn:aws:lambda:eu-central-1:123456789012:function:postern',
      });
      poll.end(event);
      poll = undefined;
      result = undefined;

      const timeout = setTimeout(instance.kill, timeoutMs);
      child.kill('SIGCONT');
      await nextRest();
      clearTimeout(timeout);
      return result;
    },

    dropIdleConnections(mode: DropMode) {
      if (poll) network.dropAll(mode);
    },

    kill() {
      instance.isAlive = false;
      child.kill('SIGKILL');
      return ended;
    },
  };
  return instance;
}

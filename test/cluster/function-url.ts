/** A function URL before a packaged Lambda function. Each instance is a process that has only the given environment. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:https';
import { createInterface } from 'node:readline';
import { buffer } from 'node:stream/consumers';
import { functionUrlEvent } from '../hosts/lambda-events.ts';
import { NODE } from '../short-lived-node.ts';

export async function startFunctionUrl(tls) {
  const logs = [];
  /** The deployed code, and its instances that have no event now. */
  let version = { idle: [], start: undefined };
  const running = new Set();

  async function startInstance(cwd, handler, env) {
    const [file, name] = handler.split('.');
    const runtime = `import { ${name} } from './${file}.mjs';
      process.on('message', async (event) => process.send(await ${name}(event)));
      process.send('ready');`;
    const stdio = ['ignore', 'pipe', 'inherit', 'ipc'];
    const instance = spawn(NODE, ['--input-type=module', '--eval', runtime], { cwd, env, stdio });
    running.add(instance);
    createInterface(instance.stdout).on('line', (line) => logs.push(JSON.parse(line)));
    await once(instance, 'message');
    return instance;
  }

  const server = createServer({ ...tls, keepAliveTimeout: 0 }, async (request, response) => {
    const { method, url: path, headers } = request;
    const event = functionUrlEvent({
      method,
      path,
      headers,
      body: await buffer(request).then(
        (all) => (all.length > 0 ? all : ''),
        () => '',
      ),
    });
    if (lambda.isDown) return response.writeHead(503).end();
    // Everything is on this machine, but only the API server should have the address of the event.
    if (headers['user-agent'] !== 'kube-apiserver-admission') event.requestContext.http.sourceIp = '198.51.100.1';
    // An instance gets one event at a time.
    const serving = version;
    const instance = serving.idle.shift() ?? (await serving.start());
    instance.send(event);
    const [{ statusCode, headers: sent, body, isBase64Encoded }] = await once(instance, 'message');
    if (serving === version) serving.idle.unshift(instance);
    else instance.kill();
    response.writeHead(statusCode, sent).end(Buffer.from(body, isBase64Encoded ? 'base64' : 'utf8'));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const lambda = {
    url: `https://127.0.0.1:${server.address().port}`,
    /** The records since the last cold start. */
    logs,
    /** While this is set, the platform answers 503. */
    isDown: false,
    /** Replaces all instances. `cwd` has the unpacked archive, and `handler` is as in the template. */
    async coldStart(cwd, handler, env) {
      const start = () => startInstance(cwd, handler, env);
      logs.length = 0;
      const next = { start, idle: [await start()] };
      for (const instance of version.idle) instance.kill();
      version = next;
    },
    stop() {
      for (const instance of running) instance.kill();
      server.close().closeAllConnections();
    },
  };
  return lambda;
}

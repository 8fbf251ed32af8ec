import { once } from 'node:events';
import { Agent, createServer, request as forward } from 'node:https';
import { expect, onTestFinished } from 'vitest';
import { KEEPS_CONNECTIONS } from '../../support/keeps-connections.ts';
import { soon } from '../harness/soon.ts';

/** The address of the function. As on each platform, a deployment lets the running calls end in the old one. */
export async function startBalancer(port, tls) {
  let target = { port: 0, calls: 0 };
  // An idle connection ends here long before the function would close it.
  const agent = new Agent({ keepAlive: true, timeout: 1_000, ca: tls.cert });
  const server = createServer({ ...tls, ...KEEPS_CONNECTIONS }, (request, response) => {
    const [chosen, { method, url: path, headers }] = [target, request];
    chosen.calls++;
    response.on('close', () => chosen.calls--);
    const options = { host: '127.0.0.1', port: chosen.port, agent, method, path, headers };
    const call = forward(options, (answer) => answer.pipe(response.writeHead(answer.statusCode, answer.headers)));
    request.pipe(call.on('error', (error) => response.destroy(error)));
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return async (next) => {
    const before = target;
    target = { port: next, calls: 0 };
    await soon(() => expect(before.calls).toBe(0));
  };
}

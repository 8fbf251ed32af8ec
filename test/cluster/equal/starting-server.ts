/**
 * A proxy that makes a real API server answer as it does while it starts: `/readyz` fails, and `/apis` lacks a group.
 * A real start lasts a second, which is too short for a command.
 */
import { once } from 'node:events';
import { createServer, request as forward } from 'node:https';
import { json } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';
import { selfSigned } from '#fleet/project/self-signed.ts';

export async function startStartingServer({ url, certificate }, group) {
  const tls = await selfSigned(['127.0.0.1'], Date.now());
  let isStarting = false;

  async function sendWithoutGroup(answer, response) {
    // The aggregated form of discovery has `items`, and the older one `groups`.
    const { items, groups, ...list } = await json(answer);
    const kept = {
      items: items?.filter(({ metadata }) => metadata.name !== group),
      groups: groups?.filter(({ name }) => name !== group),
    };
    response
      .writeHead(200, { 'content-type': answer.headers['content-type'] })
      .end(JSON.stringify({ ...list, ...kept }));
  }

  const server = createServer(tls, (request, response) => {
    const { pathname } = new URL(request.url, url);
    if (isStarting && pathname === '/readyz') return response.writeHead(500).end('[-]informer-sync failed');

    const { 'accept-encoding': _, 'if-none-match': __, ...headers } = request.headers;
    const call = forward(url + request.url, { method: request.method, headers, ca: certificate }, (answer) =>
      isStarting && pathname === '/apis'
        ? sendWithoutGroup(answer, response)
        : answer.pipe(response.writeHead(answer.statusCode, answer.headers)),
    );
    request.pipe(call.on('error', (error) => response.destroy(error)));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());

  return {
    url: `https://127.0.0.1:${server.address().port}`,
    certificate: tls.cert,
    setStarting(value) {
      isStarting = value;
    },
  };
}

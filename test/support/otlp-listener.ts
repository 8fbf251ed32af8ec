/** A collector on loopback, which keeps what is posted to it. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { onTestFinished } from 'vitest';

/** With `status: 'hangs'` it never answers. It stops when the test ends. */
export async function startOtlpListener(status = 200) {
  const posts = [];
  const server = createServer(async (request, response) => {
    posts.push({ path: request.url, headers: request.headers, body: Buffer.concat(await request.toArray()) });
    if (status !== 'hangs') response.writeHead(status).end();
  });

  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return {
    url: `http://127.0.0.1:${server.address().port}`,
    posts,
    /** Whether the protobuf has this text, or this id in hex. */
    has: (text, encoding = 'utf8') => posts.some(({ body }) => body.includes(text, 0, encoding)),
  };
}

/** An empty Node server, which allows everything. `node node.mjs <certificate> <key>` prints its port. */
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { allow, HEADERS } from './answer.mjs';

const [cert, key] = process.argv.slice(2, 4).map((path) => readFileSync(path));
// The API server keeps idle and unused connections for 90 s, and does not repeat a request on one that closes under it.
const limits = { keepAliveTimeout: 100_000, headersTimeout: 100_000 };
const server = createServer({ cert, key, ...limits }, (request, response) => {
  const parts = [];
  request.on('data', (part) => parts.push(part));
  request.on('end', () => {
    response.setHeader('content-type', HEADERS['content-type']);
    response.end(allow(Buffer.concat(parts).toString()));
  });
});
server.listen(0, '127.0.0.1', 5_000, () => console.log(server.address().port));

/** A webhook that does nothing: it reads an AdmissionReview and allows it. `node allow-all.mjs <certificate> <key>` prints its port. */
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';

const [cert, key] = process.argv.slice(2, 4).map((path) => readFileSync(path));
// The API server keeps idle and unused connections for 90 s, and does not repeat a request on one that closes under it.
const limits = { keepAliveTimeout: 100_000, headersTimeout: 100_000 };
const server = createServer({ cert, key, ...limits }, (request, response) => {
  const parts = [];
  request.on('data', (part) => parts.push(part));
  request.on('end', () => {
    const { uid } = JSON.parse(Buffer.concat(parts).toString()).request;
    const review = { kind: 'AdmissionReview', apiVersion: 'admission.k8s.io/v1' };
    response.setHeader('content-type', 'application/json');
    response.end(
      JSON.stringify({ ...review, response: { uid, allowed: true, warnings: ['a webhook that does nothing'] } }),
    );
  });
});
server.listen(0, '127.0.0.1', 5_000, () => console.log(server.address().port));

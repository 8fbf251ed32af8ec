/** Calls an API server as its administrator. The loops of Flux and of the Pods would be slow with kubectl. */
import { once } from 'node:events';
import { request } from 'node:https';
import { json } from 'node:stream/consumers';

/** Resolves to `undefined` for 404, and rejects for other errors. A `PATCH` is a server-side apply. */
export async function callApi({ url, certificate }, path, body, method = body ? 'POST' : 'GET') {
  const type = method === 'PATCH' ? 'application/apply-patch+yaml' : 'application/json';
  const headers = { authorization: 'Bearer admin', 'content-type': type };
  const sent = request(url + path, { ca: certificate, headers, method });
  const [response] = await once(sent.end(body && JSON.stringify(body)), 'response');
  const answer = await json(response);
  if (response.statusCode === 404) return undefined;
  if (response.statusCode >= 300) throw new Error(answer.message);
  return answer;
}

/** Runs `step` again and again. `problem` is what its last run threw. */
export function startLoop(step) {
  const loop = { problem: undefined, isRunning: true };
  const ended = (async () => {
    while (loop.isRunning) {
      loop.problem = await step().then(() => undefined, String);
      await new Promise((done) => setTimeout(done, loop.problem ? 2_000 : 1_000));
    }
  })();
  return Object.assign(loop, {
    stop() {
      loop.isRunning = false;
      return ended;
    },
  });
}

/** Sends requests to a test cluster without kubectl, which would take a process for each. */
import { Agent, request } from 'node:https';
import { text as readText } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';

/** Every user may do everything; `node` is also in the group that Kyverno excludes. */
export function senderFor({ url, certificate }) {
  const agent = new Agent({ keepAlive: true, ca: certificate });
  onTestFinished(() => agent.destroy());
  return (method, path, body, user = 'admin') =>
    new Promise((resolve, reject) => {
      const headers = {
        authorization: 'Bearer admin',
        'content-type': method === 'PATCH' ? 'application/json-patch+json' : 'application/json',
        'impersonate-user': user,
        'impersonate-group': ['system:masters', ...(user === 'node' ? ['system:nodes'] : [])],
      };
      request(`${url}/${path}`, { method, agent, headers }, async (response) =>
        resolve({ status: response.statusCode, text: await readText(response), warning: response.headers.warning }),
      )
        .on('error', reject)
        .end(JSON.stringify(body));
    });
}

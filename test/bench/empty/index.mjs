/** An empty Worker and an empty Lambda handler. Both allow everything. */
import { allow, HEADERS } from './answer.mjs';

export default {
  fetch: async (request) => new Response(allow(await request.text()), { headers: HEADERS }),
};

export async function handler({ body }) {
  return { statusCode: 200, headers: HEADERS, body: allow(Buffer.from(body, 'base64').toString()) };
}

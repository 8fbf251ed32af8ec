/** An empty Lambda handler, which denies everything. */
export async function handler({ body }) {
  const { uid } = JSON.parse(Buffer.from(body, 'base64')).request;
  return { statusCode: 200, body: JSON.stringify({ response: { uid, allowed: false } }) };
}

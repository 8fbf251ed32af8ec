/** The floor for Lambda: it reads, verifies, unpacks and parses the four objects with Node's own modules. It evaluates nothing. */
// An `import` would also load all that these modules export lazily, such as the WebSocket of `http`.
const { createHash, createHmac, createPublicKey, verify } = process.getBuiltinModule('node:crypto');
const { get } = process.getBuiltinModule('node:https');
const { gunzipSync } = process.getBuiltinModule('node:zlib');

const { env } = process;
const jwk = { kty: 'OKP', crv: 'Ed25519', x: env.POSTERN_PUBLIC_KEYS.replace('ed25519:', '') };
const sha256 = (data) => createHash('sha256').update(data).digest('hex');
const hmac = (key, text) => createHmac('sha256', key).update(text).digest();

/** AWS Signature Version 4. */
function signedHeaders({ host, pathname }) {
  const date = new Date().toISOString().replace(/[-:]|\.\d+/g, '');
  const scope = `${date.slice(0, 8)}/${env.AWS_REGION}/s3/aws4_request`;
  const request = `GET\n${pathname}\n\nhost:${host}\n\nhost\nUNSIGNED-PAYLOAD`;
  const key = scope.split('/').reduce(hmac, `AWS4${env.AWS_SECRET_ACCESS_KEY}`);
  const signature = hmac(key, `AWS4-HMAC-SHA256\n${date}\n${scope}\n${sha256(request)}`).toString('hex');

  return {
    'x-amz-date': date,
    'x-amz-content-sha256': 'UNSIGNED-PAYLOAD',
    authorization: `AWS4-HMAC-SHA256 Credential=${env.AWS_ACCESS_KEY_ID}/${scope}, SignedHeaders=host, Signature=${signature}`,
  };
}

async function read(key) {
  const url = new URL(`${env.AWS_ENDPOINT_URL}/${env.POSTERN_BUCKET}/${key}`);
  const response = await new Promise((resolve) => get(url, { headers: signedHeaders(url) }, resolve));
  return Buffer.concat(await response.toArray());
}

async function readSigned(key) {
  const bytes = await read(key);
  const end = bytes.indexOf('\n');
  const [{ signature }] = JSON.parse(bytes.subarray(0, end)).signatures;

  const signed = Buffer.concat([Buffer.from(key), bytes.subarray(end)]);
  const publicKey = createPublicKey({ key: jwk, format: 'jwk' });
  if (!verify(null, signed, publicKey, Buffer.from(signature, 'base64'))) throw new Error(`${key} is not signed`);
  return bytes.subarray(end + 1);
}

export async function handler({ rawPath, body }) {
  const cluster = rawPath.split('/')[3];
  const documents = await Promise.all(['channels/stable.json', `clusters/${cluster}.json`].map(readSigned));
  const [{ digest }] = documents.map((bytes) => JSON.parse(bytes));

  const [bundle, facts] = await Promise.all([
    read(`bundles/${digest}.json.gz`),
    readSigned(`facts/${cluster}.json.gz`),
  ]);
  if (digest !== `sha256-${sha256(bundle)}`) throw new Error('the bundle has another digest');
  for (const packed of [bundle, facts]) JSON.parse(gunzipSync(packed));

  const { uid } = JSON.parse(Buffer.from(body, 'base64')).request;
  return { statusCode: 200, body: JSON.stringify({ response: { uid, allowed: false } }) };
}

/** A stand-in for AWS KMS with one key, `alias/postern`. It keeps the limits in the SDK's model of Sign. */
import { generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

const MAX_MESSAGE_BYTES = 4_096;

export async function startKms() {
  const server = createServer(async (request, response) => {
    const { KeyId, Message = '', SigningAlgorithm } = await json(request);
    const answer = (status, body) =>
      response.writeHead(status, { 'content-type': 'application/x-amz-json-1.1' }).end(JSON.stringify(body));
    const fail = (__type) => answer(400, { __type, message: 'refused' });
    kms.calls++;

    if (kms.fault) return fail(kms.fault);
    if (KeyId !== 'alias/postern') return fail('NotFoundException');
    if (request.headers['x-amz-target'].endsWith('.GetPublicKey')) {
      const PublicKey = kms.pair.publicKey.export({ type: 'spki', format: 'der' }).toString('base64');
      return answer(200, { KeySpec: kms.spec, PublicKey });
    }

    const message = Buffer.from(Message, 'base64');
    if (message.length > MAX_MESSAGE_BYTES || SigningAlgorithm !== 'ED25519_SHA_512')
      return fail('ValidationException');
    return answer(200, { Signature: sign(null, message, kms.pair.privateKey).toString('base64') });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');

  const kms = {
    pair: generateKeyPairSync('ed25519'),
    spec: 'ECC_NIST_EDWARDS25519',
    /** The name of an error with which each call fails. */
    fault: undefined,
    calls: 0,
    env: {
      AWS_ENDPOINT_URL_KMS: `http://127.0.0.1:${server.address().port}`,
      AWS_REGION: 'eu-north-1',
      AWS_ACCESS_KEY_ID: 'test',
      AWS_SECRET_ACCESS_KEY: 'test',
      AWS_EC2_METADATA_DISABLED: 'true',
    },
    stop() {
      server.close().closeAllConnections();
    },
  };
  return kms;
}

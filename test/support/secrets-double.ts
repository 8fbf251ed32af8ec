/** GetSecretValue of AWS Secrets Manager, on the loopback interface. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

export async function startSecretsDouble() {
  const secrets = new Map();
  const asked = [];
  const server = createServer(async (request, response) => {
    const { SecretId } = await json(request);
    asked.push(SecretId);
    const SecretString = secrets.get(SecretId);
    response.writeHead(SecretString ? 200 : 400, { 'content-type': 'application/x-amz-json-1.1' });
    response.end(JSON.stringify(SecretString ? { SecretString } : { __type: 'ResourceNotFoundException' }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { secrets, asked, endpoint: `http://127.0.0.1:${server.address().port}`, close: () => void server.close() };
}

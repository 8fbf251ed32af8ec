import { expect, it } from 'vitest';
import { withoutMisplacedSecret } from '#runtime/logins/misplaced-secrets.ts';
import { openClusterStore } from '#runtime/settings/cluster-store.ts';
import { readListenerSettings } from '#runtime/settings/listener.ts';
import { loginError } from '#runtime/store/rest/errors.ts';
import { storeErrorOf } from '#runtime/store/s3-errors.ts';

const PEM = '-----BEGIN PRIVATE KEY-----\nSECRET\n-----END PRIVATE KEY-----';
const CREDENTIALS = '{\n "type": "service_account", "private_key": "SECRET"}';

it.each([
  {
    variable: 'POSTERN_TLS_KEY',
    use: async () => readListenerSettings({ POSTERN_TLS_CERT: 'package.json', POSTERN_TLS_KEY: PEM }).readTls(),
  },
  {
    variable: 'POSTERN_CLUSTER_KEY',
    use: () => openClusterStore('https://127.0.0.1:1', { POSTERN_CLUSTERS: 'prod', POSTERN_CLUSTER_KEY: PEM }),
  },
  {
    variable: 'POSTERN_TLS_KEY, in base64,',
    use: async () =>
      readListenerSettings({ POSTERN_TLS_CERT: 'package.json', POSTERN_TLS_KEY: `${btoa(PEM)}SECRET` }).readTls(),
  },
  {
    variable: 'AWS_WEB_IDENTITY_TOKEN_FILE',
    use: () =>
      Promise.reject(storeErrorOf({ operation: 'get', key: 'a' }, new Error("ENOENT, open 'eyJhbGci.SECRET'"))),
  },
  {
    variable: 'GOOGLE_APPLICATION_CREDENTIALS',
    use: () => Promise.reject(loginError({}, {}, new Error(`The file at ${CREDENTIALS} does not exist`))),
  },
])('the error for a secret in $variable asks for a path, and does not quote it', async ({ use }) => {
  const { message } = await use().catch((error) => error);
  expect(message).toContain('the path of a file');
  expect(message).not.toContain('SECRET');
});

it("a service's own error in JSON stays as it is", () => {
  const message = 'refused: {"error":"invalid_grant"}';
  expect(withoutMisplacedSecret(new Error(message))).toBe(message);
});

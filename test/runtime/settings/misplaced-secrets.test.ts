import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { expect, it, vi } from 'vitest';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { createSigningKey } from '#runtime/bundle';
import { withoutMisplacedSecret } from '#runtime/logins/misplaced-secrets.ts';
import { openClusterStore } from '#runtime/settings/cluster-store.ts';
import { readListenerSettings } from '#runtime/settings/listener.ts';
import { awsClientConfig } from '#runtime/store/aws-client.ts';
import { loginError } from '#runtime/store/rest/errors.ts';
import { storeErrorOf } from '#runtime/store/s3-errors.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const PEM = '-----BEGIN PRIVATE KEY-----\nSECRET\n-----END PRIVATE KEY-----';
const CREDENTIALS = '{\n "type": "service_account", "private_key": "SECRET"}';

function fileWith(text) {
  const file = join(temporaryFolder('secret'), 'file.pem');
  writeFileSync(file, text);
  return file;
}

const clusterKeyFile = async () => ({ POSTERN_CLUSTER_KEY: fileWith(await createSigningKey()) });

async function certificateFiles() {
  const { cert, key } = await selfSigned(['127.0.0.1'], Date.now());
  return { POSTERN_TLS_CERT: fileWith(cert), POSTERN_TLS_KEY: fileWith(key) };
}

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
  {
    variable: 'POSTERN_TLS_CLIENT_CA',
    use: async () => readListenerSettings({ ...(await certificateFiles()), POSTERN_TLS_CLIENT_CA: PEM }).readTls(),
  },
  {
    variable: 'POSTERN_STORE_CA',
    use: async () =>
      openClusterStore('https://127.0.0.1:1', {
        POSTERN_CLUSTERS: 'prod',
        ...(await clusterKeyFile()),
        POSTERN_STORE_CA: PEM,
      }),
  },
])('the error for a secret in $variable asks for a path, and does not quote it', async ({ variable, use }) => {
  const error = await use().catch((thrown) => thrown);
  expect(error.message).toContain('the path of a file');
  expect(variable.startsWith('POSTERN') ? inspect(error) : error.message).not.toContain('SECRET');
});

it.each([
  ['an Ed25519 key', async () => createSigningKey()],
  ['the key of a certificate', async () => (await selfSigned(['127.0.0.1'], Date.now())).key],
  ['such a key on one line', async () => (await selfSigned(['127.0.0.1'], Date.now())).key.replaceAll('\n', '\\n')],
])('%s is cut without its header too', async (_, makeKey) => {
  const body = (await makeKey()).replace(/-----[A-Z ]+-----(?:\n|\\n)?/g, '');
  expect(withoutMisplacedSecret(new Error(`open '${body}'`))).toBe("open '…: give the path of a file, not its content");
});

it('a long path of only letters, digits and slashes stays', () => {
  const message = `open 'volumes/${'0123456789abcdef'.repeat(4)}/Data/builds/company/platform/admission/policies/workloads/replicas.yaml'`;
  expect(withoutMisplacedSecret(new Error(message))).toBe(message);
});

it('a warning about AWS_CA_BUNDLE does not quote a key', () => {
  vi.stubEnv('AWS_CA_BUNDLE', PEM);
  const printed = vi.spyOn(console, 'error').mockImplementation(() => undefined);

  awsClientConfig();

  expect(printed).toHaveBeenCalledExactlyOnceWith(expect.stringMatching(/open '…: give the path of a file/));
});

it("a service's own error in JSON stays as it is", () => {
  const message = 'refused: {"error":"invalid_grant"}';
  expect(withoutMisplacedSecret(new Error(message))).toBe(message);
});

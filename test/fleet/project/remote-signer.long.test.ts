import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import { openRemoteSigner, remoteKeyOf } from '#fleet/project/remote-signer.ts';
import { digestKeyOf, toBytes } from '#runtime/bundle';
import { policy } from '../../support/fixtures/manifests.ts';
import { startKms } from '../../support/kms-double.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const ADDRESS = 'awskms:///alias/postern';

let kms: Awaited<ReturnType<typeof startKms>>;
let publicKey = '';
beforeEach(async () => {
  kms = await startKms();
  publicKey = digestKeyOf(kms.pair.publicKey.export({ format: 'jwk' }).x);
  for (const [name, value] of Object.entries(kms.env)) vi.stubEnv(name, value);
});
afterEach(() => {
  kms.stop();
  vi.unstubAllEnvs();
});

it.each([
  ['a file', 'key.pem', {}, undefined],
  ['an address', ADDRESS, {}, { address: ADDRESS }],
  [
    'a command before the address',
    ADDRESS,
    { POSTERN_SIGNING_COMMAND: 'sign', POSTERN_SIGNING_KEY: '' },
    { command: 'sign' },
  ],
  [
    'a given key before both',
    ADDRESS,
    { POSTERN_SIGNING_COMMAND: 'sign', POSTERN_SIGNING_KEY: '-----BEGIN' },
    undefined,
  ],
  ['a given address', 'key.pem', { POSTERN_SIGNING_KEY: `${ADDRESS}\n` }, { address: ADDRESS }],
])('commands take %s', (_, signingKey, env, expected) => {
  expect(remoteKeyOf(signingKey, env)).toEqual(expected);
});

describe('a key in AWS KMS', () => {
  const open = (address = ADDRESS, keys = [publicKey]) => openRemoteSigner({ address }, keys, {});

  it.each([
    ['AccessDeniedException', 'Only if this identity is meant to sign, allow it kms:Sign'],
    ['NotFoundException', 'sought in eu-north-1'],
    ['DisabledException', 'aws kms enable-key'],
    ['InvalidKeyUsageException', 'ECC_NIST_EDWARDS25519'],
    ['UnrecognizedClientException', 'Log in to AWS'],
  ])('%s names the key and the fix', async (fault, fix) => {
    kms.fault = fault;

    await expect(open()).rejects.toThrow(new RegExp(`${ADDRESS}.*${fix}`));
  });

  it('an outage is one, and names the way around it', async () => {
    kms.stop();

    await expect(open()).rejects.toMatchObject({
      code: 'unavailable',
      message: expect.stringContaining('POSTERN_SIGNING_KEY'),
    });
  });

  describe('with a login by a token file', () => {
    const useTokenFile = (path) => {
      const folder = temporaryFolder('login');
      writeFileSync(join(folder, 'token'), 'token');
      for (const name of ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_PROFILE']) vi.stubEnv(name, undefined);
      for (const name of ['AWS_CONFIG_FILE', 'AWS_SHARED_CREDENTIALS_FILE']) vi.stubEnv(name, join(folder, 'none'));
      vi.stubEnv('AWS_ENDPOINT_URL_STS', kms.env.AWS_ENDPOINT_URL_KMS);
      vi.stubEnv('AWS_ROLE_ARN', 'arn:aws:iam::111122223333:role/write');
      vi.stubEnv('AWS_WEB_IDENTITY_TOKEN_FILE', join(folder, path));
    };

    it('a missing file is named, and is no outage', async () => {
      useTokenFile('absent');

      await expect(open()).rejects.toThrow(/login to AWS has failed.*absent.*AWS_WEB_IDENTITY_TOKEN_FILE$/);
    });

    it('a login that hangs ends with the limit of the call', async () => {
      useTokenFile('token');
      const limit = new AbortController();
      const silent = createServer(() => limit.abort(new DOMException('late', 'TimeoutError')));
      await once(silent.listen(0, '127.0.0.1'), 'listening');
      vi.stubEnv('AWS_ENDPOINT_URL_STS', `http://127.0.0.1:${silent.address().port}`);
      const timeout = vi.spyOn(AbortSignal, 'timeout').mockReturnValueOnce(limit.signal);
      onTestFinished(() => {
        timeout.mockRestore();
        silent.close().closeAllConnections();
      });

      await expect(open()).rejects.toMatchObject({
        code: 'unavailable',
        message: expect.stringContaining('the login to AWS has failed (no answer within 10 seconds)'),
      });
    });
  });

  it('an address with a host is refused without a call', async () => {
    await expect(open(`awskms://${new URL(kms.env.AWS_ENDPOINT_URL_KMS).host}/alias/postern`)).rejects.toThrow(
      'three slashes',
    );
    expect(kms.calls).toBe(0);
  });

  it('a key that the project lacks is named', async () => {
    await expect(open(ADDRESS, [])).rejects.toThrow(`(${publicKey}) is not one of`);
  });

  it('a signature is not used once the alias has moved', async () => {
    const signer = await open();
    kms.pair = generateKeyPairSync('ed25519');

    await expect(signer.sign(toBytes('text'))).rejects.toThrow('does not verify');
  });
});

it.each([
  ['fails', 'echo sealed >&2; exit 2', 'ended with 2: sealed'],
  ['fails inside a pipeline', 'false | cat', 'printed no Ed25519 signature'],
  ['is not deterministic', 'head -c 64 /dev/urandom | base64', 'is not deterministic'],
  ['has another key', 'head -c 64 /dev/zero | base64', 'is not one of `publicKeys`'],
])('a command that %s is refused, and not quoted', async (_, command, says) => {
  const { message } = await openRemoteSigner({ command }, [publicKey], { PATH: process.env.PATH }).catch(
    (error) => error,
  );

  expect(message).toContain(says);
  expect(message).not.toContain(command);
});

describe('a project', () => {
  let folder = '';
  const run = (line, env = {}) => runPostern([...line.split(' '), '-C', folder], { env });
  const read = (file) => readFileSync(join(folder, file), 'utf8');
  const publish = (expression) => {
    writeFileSync(
      join(folder, 'maps.yaml'),
      policy('maps', expression)
        .map((one) => stringify(one))
        .join('---\n'),
    );
    return run('publish');
  };

  beforeEach(async () => {
    folder = temporaryFolder('kms');
    await runPostern(['init', folder]);
    const { url: _, ...settings } = parse(read('postern.yaml'));
    writeFileSync(
      join(folder, 'postern.yaml'),
      stringify({ ...settings, policies: ['maps.yaml'], signingKey: ADDRESS }),
    );
  });

  it('`keys add` changes no file for a key of another kind', async () => {
    kms.spec = 'ECC_NIST_P256';
    const before = read('postern.yaml');

    expect(await run(`keys add ${ADDRESS}`)).toMatchObject({ code: 2, err: expect.stringContaining('EDWARDS25519') });
    expect(read('postern.yaml')).toBe(before);
  });

  it('an outage stops only writes, and the offline key rolls back', async () => {
    await run(`keys add ${ADDRESS}`);
    for (const expression of ['true', 'false']) expect(await publish(expression)).toMatchObject({ code: 0 });
    kms.stop();

    expect(await publish('1 > 0')).toMatchObject({ code: 3 });
    for (const line of ['history', 'status', 'publish --dry-run', 'keys']) expect((await run(line)).code, line).toBe(0);
    expect(await run('rollback', { POSTERN_SIGNING_KEY: read('.postern/signing-key.pem') })).toMatchObject({
      code: 0,
      err: expect.stringContaining(`POSTERN_SIGNING_KEY signs in place of ${ADDRESS}`),
    });
  });
});

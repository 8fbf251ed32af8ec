import { expect, it, onTestFinished, vi } from 'vitest';
import { createSealingKey } from '#runtime/bundle';
import { withUnsealingKey } from '#runtime/settings/secrets-manager.ts';
import { startSecretsDouble } from '../../support/secrets-double.ts';

const key = (await createSealingKey()).privateKey.trim();

it('works without the key while the secret is missing or wrong, and picks it up later', async () => {
  const { secrets, asked, endpoint, close } = await startSecretsDouble();
  onTestFinished(close);
  onTestFinished(() => void vi.unstubAllEnvs().restoreAllMocks());
  const aws = {
    AWS_ENDPOINT_URL_SECRETS_MANAGER: endpoint,
    AWS_REGION: 'eu-test-1',
    AWS_ACCESS_KEY_ID: 'test',
    AWS_SECRET_ACCESS_KEY: 'test',
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  for (const [name, value] of Object.entries(aws)) vi.stubEnv(name, value);
  let time = Date.now();
  vi.spyOn(Date, 'now').mockImplementation(() => time);
  const logs = [];
  const get = withUnsealingKey(
    { POSTERN_UNSEALING_KEY_SECRET: 'a' },
    ({ message }) => logs.push(message),
    (pem) => pem,
  );
  expect([await get(), await get()]).toEqual([undefined, undefined]);
  expect(logs).toEqual([expect.stringContaining('ResourceNotFoundException')]);
  for (const [stored, expected] of [
    ['a password', undefined],
    [key, key],
    ['not read again', key],
  ]) {
    time += 30_000;
    secrets.set('a', stored);
    expect(await get()).toBe(expected);
  }
  expect(asked).toHaveLength(3);
  expect(logs.join()).not.toContain('a password');

  // A caller in a hurry goes on without the key. The next one waits for the same read.
  secrets.set('a', key);
  const getAnew = withUnsealingKey({ POSTERN_UNSEALING_KEY_SECRET: 'a' }, expect.unreachable, (pem) => pem);
  expect([await getAnew(0), await getAnew()]).toEqual([undefined, key]);
  expect(asked).toHaveLength(4);
});

it('takes the plain variable of an older template', async () => {
  expect(await withUnsealingKey({ POSTERN_UNSEALING_KEY: key }, expect.unreachable, (pem) => pem)()).toBe(key);
});

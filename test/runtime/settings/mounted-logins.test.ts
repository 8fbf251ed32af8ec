import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { createImageVerifier } from '#runtime/images';
import { watchRegistryAuth } from '#runtime/settings/mounted-logins.ts';
import { attestorOf, compiledOf } from '../../support/images/documents.ts';
import { startRegistry } from '../../support/images/registry.ts';
import { newKey, push } from '../../support/images/signing.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setInterval'] }));
afterEach(() => void vi.useRealTimers());

const configOf = (password, host = 'ghcr.io') =>
  JSON.stringify({ auths: { [host]: { username: 'robot', password }, 'helper.test': {} } });

function watch(first, variables = {}) {
  const folder = temporaryFolder('logins');
  const file = join(folder, 'POSTERN_REGISTRY_AUTH');
  if (first) writeFileSync(file, first);

  const logs = [];
  const credentials = watchRegistryAuth({ POSTERN_SECRETS_DIR: folder, ...variables }, (record) => logs.push(record));
  const renew = (config) => {
    if (config === undefined) rmSync(file);
    else writeFileSync(file, config);
    vi.advanceTimersByTime(5_000);
  };
  return { logs, credentials, renew, login: async () => atob((await credentials('ghcr.io')) ?? '') };
}

it('a renewed file counts within seconds, also one that was missing at the start', async () => {
  const { renew, login, logs } = watch(undefined);
  expect(await login()).toBe('');

  for (const password of ['morning', 'evening']) {
    renew(configOf(password));
    expect(await login()).toBe(`robot:${password}`);
  }
  expect(logs).toEqual([]);
});

it.each([configOf('evening').slice(0, -9), '', undefined, configOf('')])(
  'the file %j keeps the old login, and is logged once',
  async (broken) => {
    const { renew, login, logs } = watch(configOf('morning'));
    renew(broken);

    expect(await login()).toBe('robot:morning');
    expect(logs).toEqual([{ event: 'error', message: expect.stringContaining('logins stay as they are') }]);
    expect(logs[0].message).not.toContain('evening');
  },
);

it('the variable wins over the file', async () => {
  const { renew, login } = watch(configOf('morning'), { POSTERN_REGISTRY_AUTH: configOf('set') });
  renew(configOf('evening'));
  expect(await login()).toBe('robot:set');
});

it('a renewal ends the use of the old login, for which ECR answers 403 and not 401', async () => {
  const registry = await startRegistry({ login: 'robot:morning' });
  onTestFinished(registry.close);
  const { credentials, renew } = watch(configOf('morning', registry.host));
  const verifier = createImageVerifier({ credentials, cacheBytes: 1e6 });
  const [attestor] = compiledOf([attestorOf({ images: [`${registry.host}/*`], key: newKey().pem })]).attestors;
  const { tagged, digest } = push(registry);
  const resolve = () => verifier.source(Date.now() + 60_000).fetch([{ image: tagged, attestor, asks: 'digest' }]);
  await resolve();

  registry.options.login = 'robot:evening';
  registry.options.fault = (_, { headers }) => headers.authorization === `Basic ${btoa('robot:morning')}` && [403];
  renew(configOf('evening', registry.host));
  expect(await resolve()).toEqual([{ digest }]);
});

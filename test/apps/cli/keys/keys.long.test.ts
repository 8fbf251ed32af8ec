import { readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const keysIn = (text) => [...new Set(text.match(/ed25519:[\w-]{43}/g))];

it.each([
  ['wrangler.toml', `r2://${'0'.repeat(32)}/bucket`],
  ['serverless.yml', 's3://bucket'],
])('`keys add` edits %s, and never replaces a private key', async (settings, store) => {
  const folder = temporaryFolder('keys');
  const read = (file) => readFileSync(join(folder, file), 'utf8');
  await runPostern(['init', folder, '--store', store]);
  const firstKey = read('.postern/signing-key.pem');

  const { out } = await runPostern(['keys', 'add', '-C', folder]);
  const secondKey = read('.postern/signing-key-2.pem');
  await runPostern(['keys', 'add', '-C', folder]);
  await runPostern(['init', '--upgrade', folder]);

  expect(out).toContain(`postern.yaml and ${settings}\n`);
  expect(out).toContain(
    `POSTERN_PUBLIC_KEYS=${keysIn(read('postern.yaml')).slice(0, 2)}\nNext: follow docs/operate/keys.md#rotate-the-key`,
  );
  expect([read('.postern/signing-key.pem'), read('.postern/signing-key-2.pem')]).toEqual([firstKey, secondKey]);
  expect(statSync(join(folder, '.postern/signing-key-3.pem')).mode & 0o777).toBe(0o600);
  expect(keysIn(read('postern.yaml'))).toHaveLength(3);
  expect(keysIn(read(settings))).toEqual(keysIn(read('postern.yaml')));
});

it.each([
  [[], '#rotate-the-key from step 7'],
  [['--leaked'], '#after-a-leak from step 4'],
])('`keys remove` with %j prints the new list, and leaves the steps to the manual', async (flags, section) => {
  const folder = temporaryFolder('keys');
  await runPostern(['init', folder]);
  const file = join(folder, 'postern.yaml');
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^url:.*/m, ''));
  await runPostern(['keys', 'add', '-C', folder]);
  const [old, next] = keysIn(readFileSync(file, 'utf8'));
  renameSync(join(folder, '.postern/signing-key-2.pem'), join(folder, '.postern/signing-key.pem'));

  const { out } = await runPostern(['keys', 'remove', old, ...flags, '-C', folder]);

  expect(out).toContain(`POSTERN_PUBLIC_KEYS=${next}\nNext: follow docs/operate/keys.md${section}`);
  expect(out).not.toContain('`postern sync');
});

it('beside a key in a service, `keys add` advises to keep the new key offline', async () => {
  const folder = temporaryFolder('keys');
  await runPostern(['init', folder]);
  const file = join(folder, 'postern.yaml');
  writeFileSync(file, readFileSync(file, 'utf8').replace('- ed25519:', '- ed25519-sha256:'));

  const { out } = await runPostern(['keys', 'add', '-C', folder]);
  expect(out).toMatch(/keep the new key offline.*If it is to replace a key file/);
  expect(out).not.toMatch(/give it to your workflow|keys remove/);
});

it.each([
  [['rotate'], 'write `keys`'],
  [['add', '--dry-run'], '--dry-run is only for `postern keys resign`'],
  [['remove'], 'give the public key'],
])('`keys %j` is bad input', async (args, says) => {
  expect(await runPostern(['keys', ...args])).toMatchObject({ code: 2, err: expect.stringContaining(says) });
});

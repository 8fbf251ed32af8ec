import { expect, it } from 'vitest';
import { openTrustedStore } from '#runtime/settings/open-store.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

it('a server refuses a bucket without public keys', async () => {
  await expect(openTrustedStore('s3://policies', { AWS_REGION: 'us-east-1' })).rejects.toThrow('POSTERN_PUBLIC_KEYS');
});

it('and a folder whose documents are signed, of which it could read none', async () => {
  const empty = temporaryFolder('store');
  await expect(openTrustedStore('test/compat/fixtures/0.2.0/store', {})).rejects.toThrow('set POSTERN_PUBLIC_KEYS');
  for (const unsigned of [empty, 'test/compat/fixtures/format-1-unsigned/store'])
    expect(await openTrustedStore(unsigned, {})).toHaveProperty('get');
});

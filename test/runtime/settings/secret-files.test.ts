import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readSecretFiles } from '#runtime/settings/secret-files.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

it('reads a Secret as the kubelet mounts it, and leaves variables that are set', async () => {
  const folder = temporaryFolder('secret');
  await mkdir(join(folder, '..data'));
  for (const name of ['AWS_REGION', 'AWS_SECRET_ACCESS_KEY']) {
    await writeFile(join(folder, '..data', name), 'of the file\n');
    await symlink(join('..data', name), join(folder, name));
  }
  expect(readSecretFiles({ POSTERN_SECRETS_DIR: folder, AWS_REGION: 'set' })).toEqual({
    AWS_SECRET_ACCESS_KEY: 'of the file',
  });
  expect(() => readSecretFiles({ POSTERN_SECRETS_DIR: join(folder, 'missing') })).toThrow('must be a folder');
  expect(readSecretFiles({})).toEqual({});
});

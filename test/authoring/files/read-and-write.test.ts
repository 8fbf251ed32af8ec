import { chmod, mkdir, readFile, readlink, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { readManifests } from '#authoring/files/input.ts';
import { writeWhole } from '#authoring/files/write-whole.ts';
import { testIo } from '../../support/fake-io.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

let folder = '';
const at = (...names: readonly string[]): string => join(folder, ...names);

beforeEach(async () => {
  folder = temporaryFolder('files');
  await mkdir(at('a'));
  await writeFile(at('a', 'one.yaml'), 'kind: One');
});

describe('the files of a folder', () => {
  const names = async (paths: readonly string[], ...exclude: readonly string[]) =>
    (await readManifests(paths, testIo(), exclude)).map(({ name }) => name.slice(folder.length + 1));

  it('are found through links, but not in circles', async () => {
    await symlink(at('a', 'one.yaml'), at('a', 'two.yaml'));
    await symlink(folder, at('a', 'up'));
    expect(await names([folder])).toEqual(['a/one.yaml', 'a/two.yaml']);
  });

  it('a link that leads nowhere is an error', async () => {
    await symlink(at('gone'), at('a', 'two.yaml'));
    await expect(names([folder])).rejects.toThrow('two.yaml`: the file or folder does not exist');
  });

  it('can be excluded, also where they are named', async () => {
    await writeFile(at('a', 'two.tmp.yaml'), 'kind: Two');
    const found = await names([at('a', 'one.yaml'), at('a', 'two.tmp.yaml')], '*.tmp.yaml');
    expect(found).toEqual(['a/one.yaml']);
  });
});

describe('a file that is written', () => {
  it('keeps its permissions, and a link to it stays a link', async () => {
    await chmod(at('a', 'one.yaml'), 0o600);
    await symlink(at('a', 'one.yaml'), at('link.yaml'));
    await writeWhole(at('link.yaml'), 'kind: Other');
    expect(await readlink(at('link.yaml'))).toBe(at('a', 'one.yaml'));
    expect(await readFile(at('a', 'one.yaml'), 'utf8')).toBe('kind: Other');
    expect((await stat(at('a', 'one.yaml'))).mode & 0o777).toBe(0o600);
  });

  it('where a file is in place of a folder is an error with its path', async () => {
    const { code, err } = await runPostern(['export', 'policies/latest-tag', '--out', at('a', 'one.yaml', 'b')]);
    expect(code).toBe(2);
    expect(err).toContain('a part of this path is a file');
  });
});

it('`postern test` accepts policies without tests, but not a folder without policies', async () => {
  await writeFile(at('a', 'one.yaml'), await readFile('policies/latest-tag/policy.yaml'));
  const { code, err } = await runPostern(['test', at('a')]);
  expect(code).toBe(0);
  expect(err).toContain('found no tests.yaml');
  await rm(at('a', 'one.yaml'));
  expect((await runPostern(['test', at('a')])).code).toBe(2);
});

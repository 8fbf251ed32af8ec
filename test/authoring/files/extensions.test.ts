/** No file of a folder of policies is left out in silence because of its extension. */
import { writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { expect, it } from 'vitest';
import { readManifests } from '#authoring/files';
import { testIo } from '../../support/fake-io.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

it.each([
  ['e.YAML', 'read'],
  ['e.Yml', 'read'],
  ['e.JSON', 'read'],
  ['e.yam', 'named'],
  ['e.ymal', 'named'],
  ['e.yaml.txt', 'named'],
  ['e.yaml ', 'named'],
  ['e.jsn', 'named'],
  ['e.md', 'ignored'],
  ['e.js', 'ignored'],
])('`%s` is %s', async (name, expected) => {
  const folder = temporaryFolder('extensions');
  for (const file of ['a.yaml', name]) await writeFile(join(folder, file), 'apiVersion: v1\nkind: ConfigMap\n');
  const io = testIo();
  const read = (await readManifests([folder], io)).map((one) => basename(one.name));
  expect(read.includes(name)).toBe(expected === 'read');
  expect(io.errors().includes(name)).toBe(expected === 'named');
});

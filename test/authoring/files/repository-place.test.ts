import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { fromRepositoryRoot } from '#authoring/files/repository-place.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const parent = temporaryFolder('place');
for (const folder of ['repository/.git', 'repository/admission']) mkdirSync(join(parent, folder), { recursive: true });
for (const file of ['repository/admission/a.yaml', 'repository/b.yaml', 'c.yaml'])
  writeFileSync(join(parent, file), '');

it.each([
  { name: 'a file of a project in a subfolder', file: 'a.yaml', named: 'admission/a.yaml' },
  { name: 'a file above that', file: '../b.yaml', named: 'b.yaml' },
  { name: 'an absolute path', file: join(parent, 'repository/b.yaml'), named: 'b.yaml' },
  { name: 'a file outside the repository', file: '../../c.yaml', named: '../../c.yaml' },
  { name: 'standard input', file: '-', named: '-' },
])('$name is annotated as $named', ({ file, named }) => {
  expect(fromRepositoryRoot({ file, line: 3 }, join(parent, 'repository/admission'))).toEqual({ file: named, line: 3 });
});

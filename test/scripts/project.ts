import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** Writes files, given as text by path, below a folder. */
export function writeFiles(root, files) {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  }
}

/** A temporary project with these files. */
export function projectWith(files) {
  const root = temporaryFolder('project');
  writeFiles(root, files);
  return root;
}

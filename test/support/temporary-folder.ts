/** Temporary folders for tests, benchmarks and fuzzers. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const folders: string[] = [];

/**
 * Makes an empty folder, such as `/tmp/postern-lint-a1B2c3` for the label `lint`, and returns its path.
 *
 * The folder is removed after the last `afterAll` of the test file, or, outside a test file, when the process exits. So
 * a module that several test files share must not keep one for the next file.
 */
export function temporaryFolder(label = 'test'): string {
  const folder = mkdtempSync(join(tmpdir(), `postern-${label}-`));
  folders.push(folder);
  return folder;
}

export function removeTemporaryFolders(): void {
  // A process that was just stopped may still write a last file, hence the retries.
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
}

process.once('exit', removeTemporaryFolders);

/** The files of a policy's folder. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { decodeText, type ManifestFile, readBytes } from '#authoring/files';

export const POLICY = 'policy.yaml';
export const BINDING = 'binding.yaml';
/** What replaces `BINDING` to deny. Neither postern nor kubectl reads it in a folder. */
export const DENY_OFF = 'deny.yaml.off';
/** Where a copy without `DENY_OFF` can have its denying binding. */
export const OLD_DENY = 'deny.yaml';
export const PARAMS = 'params.yaml';
export const TESTS = 'test/tests.yaml';
/** The file of the attestor that trusts the signatures of the tests' images. */
export const TEST_ATTESTOR = 'test/attestor.yaml.off';
/** What users fill in. */
export const SETTINGS = [PARAMS, 'attestor.yaml'];
export const FILES = ['README.md', POLICY, BINDING, DENY_OFF, OLD_DENY, ...SETTINGS, TESTS, TEST_ATTESTOR];

/** Texts by their paths from the folder. */
export type CopyFiles = ReadonlyMap<string, string>;

/** Those of `FILES` that the folder has. Rejects with `InputError`. */
export async function readCopyFiles(folder: string): Promise<Map<string, string>> {
  const files = new Map<string, string>();
  for (const name of FILES) {
    const path = join(folder, name);
    if (existsSync(path)) files.set(name, decodeText(await readBytes(path), path));
  }
  return files;
}

/** The same without what editors differ in: each text has Unix line ends, also at its end. */
export function normalized(files: CopyFiles): CopyFiles {
  const plain = (text: string): string => text.replaceAll('\r\n', '\n');
  return new Map([...files].map(([name, text]) => [name, plain(text.endsWith('\n') ? text : `${text}\n`)]));
}

/** Those of a copy's files that a project reads: the policy, its bindings and its settings. */
export function copyManifests(folder: string, files: CopyFiles): readonly ManifestFile[] {
  return [...files]
    .filter(([name]) => [POLICY, BINDING, ...SETTINGS].includes(name))
    .map(([name, text]) => ({ name: join(folder, name), text }));
}

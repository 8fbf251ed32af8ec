/** Changes which signing keys a project trusts: in postern.yaml, and in the function's settings beside it. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { decodeText, readBytes, writeWhole } from '#authoring/files';
import { PROJECT_FILE, type Project, SECRETS } from '#fleet/project';
import { createSigningKey, readSigningKey } from '#runtime/bundle';
import { writeNew } from './disk.ts';
import { editVariable, editYamlList, type KeyListEdit } from './key-lists.ts';
import { PLATFORMS } from './platforms/platforms.ts';
import { readTemplateRecord, writeRecord } from './record.ts';

export interface KeyChange {
  readonly added?: string;
  readonly removed?: string;
  /** Also lists the removed key in `leakedKeys`. */
  readonly isLeaked?: boolean;
}

export interface ChangedKeys {
  /** The project's `publicKeys` after the change. */
  readonly publicKeys: readonly string[];
  /** The files with the function's list of keys, by their paths from the project. */
  readonly settings: readonly string[];
}

const CHART_VALUES = 'values.yaml';

/**
 * Makes a signing key in a file that does not exist yet. It never reuses a file, whose key may have been removed
 * after a leak. Returns the file's path from the project. Throws `InputError`.
 */
export async function writeSigningKey({ folder }: Project): Promise<{ file: string; publicKey: string }> {
  const fileOf = (number: number): string => `${SECRETS}/signing-key-${number}.pem`;
  let number = 2;
  while (existsSync(join(folder, fileOf(number)))) number++;

  const pem = await writeNew(folder, fileOf(number), await createSigningKey());
  return { file: fileOf(number), publicKey: (await readSigningKey(pem)).publicKey };
}

/** Adds or removes a key in the project's files. It is safe to repeat. Throws `InputError`. */
export async function changeTrustedKeys(project: Project, change: KeyChange): Promise<ChangedKeys> {
  const { added, removed, isLeaked } = change;
  const publicKeys = [...new Set([...project.publicKeys, ...(added ? [added] : [])])].filter((key) => key !== removed);

  // A list without any key of the project is that of another function, such as another environment's in wrangler.toml.
  const isOwn = (keys: readonly string[]): boolean => keys.some((key) => project.publicKeys.includes(key));
  const edit: KeyListEdit = (keys) =>
    isOwn(keys) ? [...new Set([...keys, ...publicKeys])].filter((key) => key !== removed) : keys;

  // Make all edits before the first write, so that a file with an error leaves the others alone.
  const settings = await editedSettings(project.folder, edit, isOwn);
  const record = await readTemplateRecord(project.folder);
  const projectFile = join(project.folder, PROJECT_FILE);
  let projectText = editYamlList(projectFile, await readText(projectFile), 'publicKeys', () => publicKeys);
  if (removed && isLeaked)
    projectText = editYamlList(projectFile, projectText, 'leakedKeys', (keys) => [...new Set([...keys, removed])]);

  for (const [file, text] of settings) await writeWhole(join(project.folder, file), text);

  // `init --upgrade` fills the templates from this record, and must not bring back a removed key.
  if (record) {
    const templates = Object.entries(record.templates).map(([file, text]) => [
      file,
      settings.has(file) ? editSettings(file, text, () => publicKeys) : text,
    ]);
    const values = { ...record.values, publicKeys: publicKeys.join(',') };
    await writeRecord(project.folder, { ...record, values, templates: Object.fromEntries(templates) });
  }

  // This comes last, so that a run which was killed finds the same keys in postern.yaml again.
  await writeWhole(projectFile, projectText);

  return { publicKeys, settings: [...settings.keys()] };
}

/** Returns the edited text of each file of a platform that has a list of the project's keys. */
async function editedSettings(
  folder: string,
  edit: KeyListEdit,
  isOwn: (keys: readonly string[]) => boolean,
): Promise<ReadonlyMap<string, string>> {
  const settings = new Map<string, string>();

  for (const file of new Set(PLATFORMS.flatMap(({ files }) => Object.keys(files)))) {
    if (!existsSync(join(folder, file))) continue;

    let hasOwnList = false;
    const edited = editSettings(file, await readText(join(folder, file)), (keys) => {
      hasOwnList ||= isOwn(keys);
      return edit(keys);
    });
    if (hasOwnList) settings.set(file, edited);
  }
  return settings;
}

function editSettings(file: string, text: string, edit: KeyListEdit): string {
  return file === CHART_VALUES ? editYamlList(file, text, 'publicKeys', edit) : editVariable(text, edit);
}

async function readText(path: string): Promise<string> {
  return decodeText(await readBytes(path), path);
}

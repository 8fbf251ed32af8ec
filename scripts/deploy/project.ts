/** The project of a clone: only postern.yaml and the keys. It is not in the root, where each command and test of the clone would find it. */
import { existsSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { parseDocument } from 'yaml';
import { writeWhole } from '#authoring/files';
import type { Io } from '#authoring/output';
import { SAFE_STRINGS } from '#compiler/manifest';
import { loadProject, PROJECT_FILE, type Project, SECRETS } from '#fleet/project';
import { writeKeys } from '#fleet/scaffold/keys.ts';
import { StoreError, signedStore } from '#runtime/bundle';
import { openStore } from '#runtime/settings/open-store.ts';
import { ofAnotherProject } from './cloud.ts';

export const PROJECT_FOLDER = 'examples';
export const SETTINGS_FILE = join(PROJECT_FOLDER, PROJECT_FILE);
export const SECRETS_FOLDER = join(PROJECT_FOLDER, SECRETS);

const HEADER = '# The project of `npm run deploy`. docs/reference/settings.md lists the fields.\n';

/** What a publish stores before its channel, and so what a killed first run can leave. */
const BEFORE_A_CHANNEL = /^(?:bundles\/|routings\/|notes\/|head\.json$)/;

export async function readProject(): Promise<Project | undefined> {
  return existsSync(SETTINGS_FILE) ? loadProject(PROJECT_FOLDER) : undefined;
}

/** Keys that a killed run has made stay. Resolves to the public keys. */
export async function createProject(store: string, io: Io): Promise<readonly string[]> {
  const publicKeys = [(await writeKeys(PROJECT_FOLDER, false)).publicKeys];
  io.out(`the keys are in ${SECRETS_FOLDER}: keep a copy, because only they can publish to this function\n`);
  await changeSettings({ store, publicKeys }, io);
  return publicKeys;
}

export function fromProject(path: string): string {
  return relative(PROJECT_FOLDER, path).replaceAll('\\', '/') || '.';
}

/** Keeps the other fields and the comments. */
export async function changeSettings(fields: Readonly<Record<string, unknown>>, io: Io): Promise<void> {
  const document = parseDocument(
    existsSync(SETTINGS_FILE) ? readFileSync(SETTINGS_FILE, 'utf8') : HEADER,
    SAFE_STRINGS,
  );
  const changed = Object.keys(fields).filter((field) => !isDeepStrictEqual(document.toJS()?.[field], fields[field]));
  if (changed.length === 0) return;

  for (const field of changed) document.set(field, fields[field]);
  await writeWhole(SETTINGS_FILE, document.toString({ lineWidth: 0 }));
  io.out(`set ${changed.join(', ')} in ${SETTINGS_FILE}\n`);
}

/** A bucket is this project's if it is empty, or if one of the keys has signed a channel. Throws `InputError`, or `StoreError`. */
export async function requireOwnBucket(address: string, publicKeys: readonly string[], env: Io['env']): Promise<void> {
  const store = await openStore(address, env);
  const channel = (await store.list('channels/')).toSorted((left, right) => left.length - right.length)[0];
  const refusal = ofAnotherProject(
    `the bucket ${address}`,
    'name another: `bucket_name` in wrangler.store.toml, or POSTERN_BUCKET for AWS',
  );

  if (channel === undefined) {
    if ((await store.list('')).some((key) => !BEFORE_A_CHANNEL.test(key))) throw refusal;
    return;
  }

  if (publicKeys.length === 0) throw refusal;
  await signedStore(store, { trusted: publicKeys })
    .get(channel)
    .catch((error: unknown) => {
      throw error instanceof StoreError && error.code === 'untrusted' ? refusal : error;
    });
}

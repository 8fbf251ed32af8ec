/**
 * What `init` last rendered for a project. An upgrade needs it to tell the user's edits from changes of the
 * templates.
 */
import { join } from 'node:path';
import * as v from 'valibot';
import { InputError } from '#engine/diagnostics';
import { readTextIfPresent, replaceText } from './disk.ts';
import { PLATFORM_NAMES } from './platforms/platform.ts';
import { CI_NAMES } from './values.ts';

const RECORD_FILE = 'postern/templates.json';

/**
 * The values that an upgrade does not take from postern.yaml. Either that lacks them, or they say whom the function
 * trusts and where it answers, which people change in stages. `ProjectValues` describes each.
 */
const KEPT_VALUES = v.object({
  ci: v.picklist(CI_NAMES),
  defaultBranch: v.string(),
  publicKeys: v.string(),
  statusDigests: v.string(),
  hasPublicUrl: v.boolean(),
  domain: v.optional(v.string()),
  region: v.optional(v.string()),
  googleProject: v.optional(v.string()),
  googleRegion: v.optional(v.string()),
  stage: v.optional(v.string()),
  wranglerVersion: v.optional(v.string()),
});
export type KeptValues = v.InferOutput<typeof KEPT_VALUES>;

const RECORD = v.object({
  format: v.literal(1),
  platform: v.picklist(PLATFORM_NAMES),
  values: KEPT_VALUES,
  /** The filled templates, by their paths from the project. */
  templates: v.record(v.string(), v.string()),
  /** The paths whose files did not come from these templates: the user was only shown the difference. */
  unmerged: v.array(v.string()),
});
export type TemplateRecord = Omit<v.InferOutput<typeof RECORD>, 'format'>;

/** Reads the record of the project's templates. `undefined` if the project has none. Throws `InputError`. */
export async function readTemplateRecord(folder: string): Promise<TemplateRecord | undefined> {
  const path = join(folder, RECORD_FILE);
  const text = await readTextIfPresent(path);
  if (text === undefined) return undefined;

  const result = v.safeParse(v.pipe(v.string(), v.parseJson(), RECORD), text);
  if (result.success) return result.output;
  throw new InputError(
    `\`${path}\` is damaged, or from a newer postern: restore it from Git, or delete it to get a diff instead of a merge`,
  );
}

/** Leaves out values other than the kept ones. Throws `InputError`. */
export function writeRecord(folder: string, record: TemplateRecord): Promise<void> {
  const known = v.parse(RECORD, { format: 1, ...record });
  return replaceText(join(folder, RECORD_FILE), `${JSON.stringify(known, null, 2)}\n`);
}

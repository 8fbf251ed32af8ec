/**
 * Brings this version of postern into a project: it replaces `postern/`, and merges the templates into the other
 * files.
 */
import { existsSync } from 'node:fs';
import { join, posix } from 'node:path';
import { createTwoFilesPatch, FILE_HEADERS_ONLY } from 'diff';
import { mergeText, readOptionalText, withLineEndsOf } from '#authoring/files';
import type { Io } from '#authoring/output';
import { loadProject, releasedImage } from '#fleet/project';
import { CI_SYSTEMS, workflowPath } from '../ci/systems.ts';
import { readTextIfPresent, replaceText } from '../disk.ts';
import { copyBuilt, copyOf, renderTemplates } from '../files.ts';
import { APPLICATION_SET } from '../platforms/platform.ts';
import { PLATFORMS } from '../platforms/platforms.ts';
import { writeRecord } from '../record.ts';
import { type CiName, type ProjectValues, subfolderOf } from '../values.ts';
import { changedSettings } from './changed-settings.ts';
import { type MergedWorkflow, mergeWorkflow, mergeYaml } from './merge.ts';
import { type Present, readPresentProject } from './present.ts';
import { withSyntaxCheck } from './syntax.ts';
import { imageWarning, publicUrlWarning, reachWarning } from './warnings.ts';

export interface MergedFile {
  /** The path, relative to the project. */
  readonly path: string;
  /** A line for each setting whose value has changed, and for each step of the user that runs at another time. */
  readonly changes: readonly string[];
}

export interface Upgraded {
  /** The files that got the changes of their templates. */
  readonly merged: readonly MergedFile[];
  /**
   * A unified diff to the templates of this version, for the files whose old template is not known. Its paths are from
   * the folder that has `.github` or `.gitlab`.
   */
  readonly patch: string;
  readonly warnings: readonly string[];
}

/** What became of one file. `template` is the base of its next merge. */
interface FileResult {
  readonly name: string;
  readonly template: string;
  readonly merged?: MergedFile;
  readonly patch?: string;
  readonly warning?: string;
}

/** `source` is the folder of the package. A run that was killed can be repeated. Throws `InputError`. */
export async function upgradeProject(
  folder: string,
  source: string,
  ci: CiName | undefined,
  io: Io,
): Promise<Upgraded> {
  const project = await loadProject(folder);
  const present = await readPresentProject(project, ci, io);
  const { platform } = present;

  // Once `postern/` is replaced, nothing else tells a repeated run where the files came from.
  await writeRecord(folder, { ...present, platform: platform.name });

  // A project that has changed its platform may still deploy the earlier one.
  const earlierCopies = PLATFORMS.flatMap(({ copies }) => copies).filter((path) => existsSync(copyOf(folder, path)));
  const oldApplicationSet = await readTextIfPresent(copyOf(folder, APPLICATION_SET));
  await copyBuilt(source, folder, [...platform.copies, ...earlierCopies], present.values, true);

  const image = (await loadProject(folder)).image ?? (await releasedImage(folder));
  const values = { ...present.values, image };
  const results: FileResult[] = [];
  for (const [name, template] of Object.entries(await renderTemplates(source, platform, values)))
    results.push(await upgradeFile(folder, name, template, present, io));

  await writeRecord(folder, {
    platform: platform.name,
    values,
    templates: Object.fromEntries(results.map(({ name, template }) => [name, template])),
    unmerged: results.filter(({ patch }) => patch !== undefined).map(({ name }) => name),
  });

  const warnings = [
    ...results.map(({ warning }) => warning),
    await publicUrlWarning(folder, values),
    await reachWarning(folder, values),
    await imageWarning(folder, project.image),
  ];
  return {
    merged: [
      ...results.flatMap(({ merged }) => merged ?? []),
      ...(await changedApplicationSet(folder, oldApplicationSet)),
    ],
    patch: results.map(({ patch = '' }) => patch).join(''),
    warnings: warnings.filter((warning) => warning !== undefined),
  };
}

async function upgradeFile(
  folder: string,
  name: string,
  template: string,
  present: Present,
  io: Io,
): Promise<FileResult> {
  const { values, templates, unmerged } = present;
  const isWorkflow = name === workflowPath(values);
  const place = isWorkflow ? await findWorkflow(folder, values) : name;
  const path = join(folder, place);
  const [yours, oldTemplate] = [await readTextIfPresent(path), templates[name]];

  // The markers go into a file of their own, so that the project works until somebody has time for them.
  const conflictPath = `${path}.conflict`;
  const warning = `your edits of ${path} conflict with its new template, so it is unchanged: resolve ${conflictPath}, and move that over it`;
  if (existsSync(conflictPath)) return { name, template: oldTemplate ?? template, warning };

  const isSameTemplate = oldTemplate === template;
  if (yours === template || (isSameTemplate && !unmerged.includes(name))) return { name, template };

  const patch = diffText(posix.join(values.subfolder ?? '', name), yours, template);
  if (yours === undefined || oldTemplate === undefined || isSameTemplate) return { name, template, patch };

  const mergeSettings = /\.ya?ml$/.test(name) ? mergeYaml : mergeText;
  const merge = isWorkflow ? mergeWorkflow : mergeSettings;
  const byLine: MergedWorkflow | undefined = await merge([yours, oldTemplate, template], io);
  if (byLine === undefined)
    return {
      name,
      template: oldTemplate,
      patch,
      warning: `cannot run \`git merge-file\` for ${path}: install Git, and run this again`,
    };

  const merged: MergedWorkflow = withSyntaxCheck(name, yours, byLine);
  const text = withLineEndsOf(readOptionalText(path) ?? '', merged.text);
  await replaceText(merged.hasConflict ? conflictPath : path, text);
  if (merged.hasConflict) return { name, template, warning };

  const changes = [...changedSettings(name, yours, merged.text), ...(merged.notes ?? [])];
  return { name, template, merged: { path: place, changes } };
}

/** It is in `postern/`, but people edit and apply it. `before` is its text before the upgrade. */
async function changedApplicationSet(folder: string, before: string | undefined): Promise<readonly MergedFile[]> {
  if (before === undefined) return [];

  const changes = changedSettings(
    APPLICATION_SET,
    before,
    (await readTextIfPresent(copyOf(folder, APPLICATION_SET))) ?? '',
  );
  return changes.length === 0 ? [] : [{ path: copyOf('.', APPLICATION_SET), changes }];
}

/** Without `branch`, `init` writes GitHub's workflow into the project, and says to move it to the repository's root. */
async function findWorkflow(folder: string, values: ProjectValues): Promise<string> {
  const subfolder = subfolderOf(folder);
  const inRoot = workflowPath({ ...values, subfolder });
  const text = await readTextIfPresent(join(folder, inRoot));

  return text !== undefined && CI_SYSTEMS[values.ci].projectOf(text) === subfolder ? inRoot : workflowPath(values);
}

function diffText(path: string, before: string | undefined, after: string): string {
  const from = before === undefined ? '/dev/null' : `a/${path}`;
  const options = { headerOptions: FILE_HEADERS_ONLY };
  return createTwoFilesPatch(from, `b/${path}`, before ?? '', after, undefined, undefined, options);
}

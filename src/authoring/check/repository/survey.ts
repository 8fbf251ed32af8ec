/** Finds the files, charts and kustomizations of a repository, before any object is read. */

import { existsSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import {
  type FoundFile,
  findManifests,
  findPackages,
  MANIFESTS,
  OWN_OUTPUT,
  ownOutputAmong,
  type Package,
} from '#authoring/files';
import { type SkippedInput, skipped } from '../results.ts';
import { TEMPLATE_FILE_NAMES } from './other-tools.ts';
import { type ChartOptions, renderPlan } from './render.ts';

export interface RepositoryOptions extends ChartOptions {
  readonly paths: readonly string[];
  readonly exclude: readonly string[];
  /** Runs `kubectl kustomize` and `helm template`. */
  readonly render?: boolean;
}

/**
 * What a repository has, by its file names and package definitions. A "package" is a chart or a kustomization. From
 * `renderPlan` come `roots`, the packages to render, and `included`, the paths that their output covers.
 */
export interface Survey extends ReturnType<typeof renderPlan> {
  /** The files to read. */
  readonly files: readonly FoundFile[];
  /** The absolute paths of `files`, and of postern's own output. */
  readonly paths: readonly string[];
  /** The templates of other tools, outside of any package. */
  readonly templates: readonly string[];
  /** The skips for vendored dependencies, and for postern's own output. */
  readonly skips: readonly SkippedInput[];
  readonly packages: Awaited<ReturnType<typeof findPackages>>;
  /** The packages that one of `files` defines, unless that file is a part of another package. */
  readonly present: readonly Package[];
  /** The `present` packages by their folders. Empty without `render`. */
  readonly byFolder: ReadonlyMap<string, Package>;
  /** The paths of the command line, made absolute. */
  readonly named: ReadonlySet<string>;
  /** The absolute paths of the charts' values files. */
  readonly valuesFiles: ReadonlySet<string>;
  /**
   * The absolute paths of the files and packages that the check covers by themselves. A kustomization that only lists
   * some of these need not be rendered.
   */
  readonly atHand: ReadonlySet<string>;
}

const FILE_NAMES = new RegExp(`${MANIFESTS.source}|${TEMPLATE_FILE_NAMES.source}`);

/**
 * Finds the files at `options.paths`, the packages among them, and which of those to render. Throws `InputError` for a
 * path that is missing.
 */
export async function surveyRepository(options: RepositoryOptions): Promise<Survey> {
  const skips: SkippedInput[] = [];
  // Also records a skip for each folder of dependencies, so that the report shows what was left out.
  const ignores = (file: string): boolean => {
    if (basename(file) === 'node_modules') skips.push(skipped('harmless', 'packages of npm', { file, line: 1 }));
    const isGoVendor = basename(file) === 'vendor' && existsSync(resolve(file, 'modules.txt'));
    if (isGoVendor) skips.push(skipped('harmless', 'modules of Go', { file, line: 1 }));
    return isGoVendor || ['.git', '.postern', 'node_modules'].includes(basename(file));
  };

  // Find the files, and sort out templates of other tools and postern's own output.
  const candidates = await findManifests(options.paths, options.exclude, ignores, FILE_NAMES);
  // A file that the user has named is not `isDiscovered`, and so never counts as a template.
  const isTemplate = ({ path, isDiscovered }: FoundFile): boolean => isDiscovered && TEMPLATE_FILE_NAMES.test(path);
  const found = candidates.filter((file) => !isTemplate(file));
  const posternOutput = await ownOutputAmong(found);
  for (const file of posternOutput) skips.push(skipped('harmless', OWN_OUTPUT, { file, line: 1 }));
  const files = found.filter(({ path }) => !posternOutput.has(path));

  // Find the charts and kustomizations, and choose those to render.
  const packages = await findPackages(files.map(({ path }) => path));
  const present = files.flatMap(({ path }) => (packages.ownerOf(path) ? [] : (packages.definedBy(path) ?? [])));
  const toRender = options.render ? present : [];

  const paths = found.map(({ path }) => resolve(path));
  const outputFolders = [...posternOutput].map((file) => resolve(file, '..'));
  return {
    files,
    paths,
    templates: candidates.filter((file) => isTemplate(file) && !packages.ownerOf(file.path)).map(({ path }) => path),
    skips,
    packages,
    present,
    ...renderPlan(toRender),
    byFolder: new Map(toRender.map((source) => [source.folder, source])),
    named: new Set(options.paths.map((path) => resolve(path))),
    valuesFiles: new Set(options.values?.map((path) => resolve(path))),
    atHand: new Set([...paths, ...present.map(({ folder }) => folder), ...outputFolders]),
  };
}

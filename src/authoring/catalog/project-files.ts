/** A team's project in memory, so that `add` can compile it with an edit before it writes that. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { loadPolicyFiles, type ManifestFile, NoManifests, readManifests } from '#authoring/files';
import { type Io, spanToFilePosition } from '#authoring/output';
import { compilePolicies } from '#compiler/compile';
import type { Loaded, Manifest } from '#compiler/manifest';
import type { Diagnostic } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import { memoFor, stringAt, valueAt } from '#engine/values';

/** The manifests of all folders that postern.yaml lists in `policies`. */
export type ProjectFiles = readonly ManifestFile[];

/** A folder can be empty, or not exist yet. Notes about skipped files are left to `lint`. Rejects with `InputError`. */
export async function readPolicyFolders(paths: readonly string[], io: Io): Promise<ProjectFiles> {
  let project: ProjectFiles = [];

  for (const path of paths.filter((candidate) => existsSync(candidate) || candidate.includes('*'))) {
    try {
      project = withEdits(project, await readManifests([path], { ...io, err: () => {} }));
    } catch (error) {
      if (!(error instanceof NoManifests)) throw error;
    }
  }
  return project;
}

/** The project with some files replaced or added. */
export function withEdits(project: ProjectFiles, edits: ProjectFiles): ProjectFiles {
  const edited = new Set(edits.map(({ name }) => resolve(name)));
  return [...project.filter(({ name }) => !edited.has(resolve(name))), ...edits];
}

const loadedFiles = memoFor<Loaded>();

/** Each file is parsed once, however many states of the project have it. */
export function loadFiles(files: ProjectFiles): Loaded {
  const loaded = files.map((file) => loadedFiles(file, '', () => loadPolicyFiles([file])));
  return {
    documents: loaded.flatMap(({ documents }) => documents),
    diagnostics: loaded.flatMap(({ diagnostics }) => diagnostics),
  };
}

export interface Compiled {
  /** Absent if there are errors. */
  readonly compiled: CompiledPolicies | undefined;
  readonly errors: readonly Diagnostic[];
}

export function compileDocuments(documents: readonly Manifest[]): Compiled {
  const { compiled, diagnostics } = compilePolicies(documents, { checkTypes: false });
  return { compiled, errors: diagnostics.filter(isError) };
}

/** Those of the YAML, and those of the compiler. */
export function errorsOf(project: ProjectFiles): readonly Diagnostic[] {
  const { documents, diagnostics } = loadFiles(project);
  return [...diagnostics.filter(isError), ...compileDocuments(documents).errors];
}

/** The first error that only `after` has. An older one, as in a team's draft, is not the fault of an edit. */
export function newError(before: ProjectFiles, after: ProjectFiles): Diagnostic | undefined {
  const errors = errorsOf(after);
  const known = new Set(errors.length > 0 ? errorsOf(before).map(({ message }) => message) : []);
  return errors.find(({ message }) => !known.has(message));
}

/** `<file>:<line>: <message>` */
export function errorText({ message, span }: Diagnostic): string {
  if (!span) return message;
  const { file, line } = spanToFilePosition(span);
  return `${file}:${line}: ${message}`;
}

/**
 * The documents that some policies need to compile and to decide: themselves, their bindings, their exceptions, and all
 * possible params. An exception can name further policies, which come along without their bindings.
 */
export function documentsFor(policies: readonly string[], documents: readonly Manifest[]): readonly Manifest[] {
  const exceptions = documents.filter((document) => exceptedBy(document).some((name) => policies.includes(name)));
  const named = new Set([...policies, ...exceptions.flatMap(exceptedBy)]);

  return documents.filter((document) => {
    if (isPolicyManifest(document)) return named.has(document.name);
    if (isBinding(document)) return policies.includes(stringAt(document.object, 'spec', 'policyName'));
    return document.kind !== 'Exception' || exceptions.includes(document);
  });
}

export function isPolicyManifest({ kind }: Manifest): boolean {
  return kind.endsWith('AdmissionPolicy');
}

export function isBinding({ kind }: Manifest): boolean {
  return kind.endsWith('AdmissionPolicyBinding');
}

/** The policies that an exception names. Empty for any other document. */
function exceptedBy({ kind, object }: Manifest): readonly string[] {
  if (kind !== 'Exception') return [];
  return ['policies', 'mutations'].flatMap((field) => valueAt(object, 'spec', field) ?? []).map(String);
}

export function isError({ severity }: Diagnostic): boolean {
  return severity === 'error';
}

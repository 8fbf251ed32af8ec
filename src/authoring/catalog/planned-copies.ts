/** Takes the copies that `add` is about to write, extends them to workloads if asked, and checks them in the project. */
import { join, resolve } from 'node:path';
import { type Io, spanToFilePosition } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { BINDING, type CopyFiles, copyManifests, DENY_OFF, POLICY } from './copy-files.ts';
import { checkWorkloadEdit, requireNoNewError } from './edit-check/check-edit.ts';
import { editBesideKinds } from './kinds/kind-bindings.ts';
import { readPolicyKinds } from './kinds/kind-rule.ts';
import { isBinding, loadFiles, type ProjectFiles, readPolicyFolders, withEdits } from './project-files.ts';
import { allowingScaling, denyingWorkloads } from './workload-bindings.ts';

export interface PlannedCopy {
  /** The name of the shipped policy. */
  readonly name: string;
  readonly folder: string;
  readonly shipped: CopyFiles;
  /** What the folder will have. */
  readonly files: CopyFiles;
  /** What it has now, if it exists. */
  readonly present?: CopyFiles;
}

interface Checked {
  /** Whether `--workloads` has changed its files. */
  readonly isExtended: boolean;
  /** What the check leaves open, to add to the outcome. Usually empty. */
  readonly caveat: string;
}

/** The copies as they can be written. Rejects with `InputError` if any of them would be wrong. */
export async function checkedCopies<Copy extends PlannedCopy>(
  copies: readonly Copy[],
  { projectPaths, workloads }: { readonly projectPaths: readonly string[]; readonly workloads: boolean },
  io: Io,
): Promise<readonly (Copy & Checked)[]> {
  // A project with a file that cannot be read does not compile anyway. Only the check of workloads needs all of it.
  const project = await readPolicyFolders(projectPaths, io).catch((error: unknown) => {
    if (workloads || !(error instanceof InputError)) throw error;
    return [];
  });

  const denyingPods = withCopies(project, copies);
  const extended = copies.map((copy) => (workloads ? withWorkloads(copy, denyingPods) : copy));
  const edited = withCopies(
    denyingPods,
    extended.filter((copy) => !copies.includes(copy)),
  );
  requireNoNewError(project, edited);

  const checked: (Copy & Checked)[] = [];
  for (const copy of extended) {
    const { name: policy, shipped, files } = copy;
    const edit = {
      policy,
      before: denyingPods,
      after: edited,
      shipped,
      copy: files,
      isUnchanged: files === copy.present,
    };
    const caveat = workloads && sparesWorkloads(shipped) ? await checkWorkloadEdit(edit, io) : '';
    checked.push({ ...copy, isExtended: !copies.includes(copy), caveat });
  }
  return checked;
}

function withCopies(project: ProjectFiles, copies: readonly PlannedCopy[]): ProjectFiles {
  return withEdits(
    project,
    copies.flatMap(({ folder, files }) => copyManifests(folder, files)),
  );
}

/** Whether the shipped policy has a binding that only warns, also once it denies. */
function sparesWorkloads(shipped: CopyFiles): boolean {
  return shipped.get(DENY_OFF)?.includes('"Warn"') ?? false;
}

/** The same object if nothing needs an edit. Throws `InputError`. */
function withWorkloads<Copy extends PlannedCopy>(copy: Copy, project: ProjectFiles): Copy {
  const { name, folder, shipped, files } = copy;
  const ownFile = resolve(join(folder, BINDING));
  const others = loadFiles(project)
    .documents.filter(
      (document) => isBinding(document) && resolve(spanToFilePosition(document.span([])).file) !== ownFile,
    )
    .map(({ object }) => object);

  const present = files.get(BINDING) ?? '';
  const bindings = editBesideKinds(present, readPolicyKinds(name, files.get(POLICY) ?? ''), (plain) =>
    denyingWorkloads(plain, shipped.get(DENY_OFF) ?? '', others),
  );
  if (bindings === present) return copy;

  const policy = allowingScaling(name, files.get(POLICY) ?? '');
  return { ...copy, files: new Map(files).set(BINDING, bindings).set(POLICY, policy) };
}

/**
 * Extends the bindings of a policy that are not in its `binding.yaml` to an added kind.
 *
 * Those in the policy's folder belong to the copy, and get twins. A binding elsewhere can be another team's, so it is
 * only named.
 */
import { resolve, sep } from 'node:path';
import type { ManifestFile } from '#authoring/files';
import { type JsonObject, stringAt, stringsAt } from '#engine/values';
import { isBinding, loadFiles, type ProjectFiles } from '../project-files.ts';
import { missingTwins, withTwins } from './kind-bindings.ts';
import type { PolicyKinds } from './kind-rule.ts';

export interface FurtherTwins {
  /** The files that get twins, with their new texts. */
  readonly files: readonly ManifestFile[];
  /** For the user, a line for each new twin, and for each binding that judges Deployments and not the kind. */
  readonly notes: readonly string[];
}

/** `further` are the files of `project` in which to look for bindings. */
export function planFurtherTwins(
  further: ProjectFiles,
  project: ProjectFiles,
  {
    folder,
    policy,
    kinds,
  }: { readonly folder: string; readonly policy: PolicyKinds; readonly kinds: readonly string[] },
): FurtherTwins {
  const existing = bindingsIn(project);
  const files: ManifestFile[] = [];
  const notes: string[] = [];

  for (const file of further) {
    const missing = kinds.flatMap((kind) =>
      missingTwins(bindingsIn([file]), existing, kind, policy).map((found) => ({ ...found, kind })),
    );
    if (missing.length === 0) continue;

    if (!resolve(file.name).startsWith(resolve(folder) + sep)) {
      for (const { model, kind } of missing)
        notes.push(
          `the binding ${model} in ${file.name} does not judge ${kind}. To change that, move it into ${folder}, and run \`postern add ${policy.name} --kind ${kind}\``,
        );
      continue;
    }

    // A JSON file holds one document, so its twins get a file beside it.
    const name = file.name.replace(/\.json$/i, '-kinds.yaml');
    const text = project.find((other) => other.name === name)?.text ?? '';
    files.push({
      name,
      text: withTwins(
        text,
        missing.map(({ twin }) => twin),
      ),
    });
    for (const { twin, model, kind } of missing) {
      const effect = stringsAt(twin, 'spec', 'validationActions').includes('Deny') ? 'denies' : 'reports';
      notes.push(
        `the new binding ${stringAt(twin, 'metadata', 'name')} in ${name} ${effect} ${kind} where ${model} ${effect} Deployments`,
      );
    }
  }
  return { files, notes };
}

function bindingsIn(files: ProjectFiles): readonly JsonObject[] {
  return loadFiles(files)
    .documents.filter(isBinding)
    .map(({ object }) => object);
}

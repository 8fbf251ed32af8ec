/** Copies shipped policies into a repository, and compares copies with them. */
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { createTwoFilesPatch, FILE_HEADERS_ONLY } from 'diff';
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { nearest } from '#engine/kubernetes';
import { BINDING, type CopyFiles, DENY_OFF, FILES, OLD_DENY, readCopyFiles, SETTINGS } from './copy-files.ts';
import { emptyParamsNote } from './empty-params.ts';
import { recordCopy } from './origin.ts';
import { checkedCopies, type PlannedCopy } from './planned-copies.ts';
import { readShippedPolicies, shippedFolder } from './shipped.ts';
import { workloadNote } from './workload-bindings.ts';

export interface AddOptions {
  readonly names: readonly string[];
  /** The folder that has a folder for each policy. */
  readonly to: string;
  readonly deny: boolean;
  /** Whether `deny` covers workloads too, and not only their Pods. */
  readonly workloads: boolean;
  /** The folders and files of the whole project, with the team's own bindings, params and exceptions. */
  readonly projectPaths: readonly string[];
}

export interface Added {
  /** The new folders. None when any exists. `note` says what holds for workloads, and if the params are empty. */
  readonly added: readonly { readonly folder: string; readonly note: string }[];
  /** `patch` is a unified diff from the copy to the shipped policy, without the user's params; empty when they are equal. */
  readonly existing: readonly { readonly folder: string; readonly patch: string }[];
}

/** Overwrites nothing. Rejects with `InputError` for an unknown name, and for copies that do not fit the project. */
export async function addPolicies(options: AddOptions, io: Io): Promise<Added> {
  const { names, to, deny, workloads } = options;
  await requireShipped(names, io);
  const copies = [...new Set(names)].map((name) => ({
    name,
    source: join(shippedFolder(io), name),
    folder: join(to, name),
  }));
  const existing = await Promise.all(
    copies
      .filter(({ folder }) => existsSync(folder))
      .map(async ({ source, folder }) => ({ folder, patch: await changes(folder, source, deny) })),
  );
  if (existing.length > 0) return { added: [], existing };

  const planned: (PlannedCopy & { readonly source: string })[] = [];
  for (const copy of copies) {
    const shipped = await readCopyFiles(copy.source);
    planned.push({ ...copy, shipped, files: deny ? denying(shipped) : shipped });
  }
  const checked = await checkedCopies(planned, options, io);

  const added: Added['added'][number][] = [];
  for (const { source, folder, files, caveat } of checked) {
    for (const [name, text] of files) {
      await mkdir(dirname(join(folder, name)), { recursive: true });
      await writeFile(join(folder, name), text, { flag: 'wx' });
    }
    await recordCopy(folder, source);
    const ofWorkloads = workloads ? caveat : workloadNote(files.get(BINDING) ?? '');
    added.push({ folder, note: ofWorkloads + emptyParamsNote(folder, files) });
  }
  return { added, existing };
}

/** Rejects with `InputError` for a name that no shipped policy has. */
export async function requireShipped(names: readonly string[], io: Io): Promise<void> {
  const known = (await readShippedPolicies(io)).map(({ name }) => name);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) {
    const near = nearest(unknown, known);
    throw new InputError(
      `unknown policy \`${unknown}\`; ${near === undefined ? 'see `postern catalog`' : `did you mean \`${near}\`?`}`,
    );
  }
}

async function changes(folder: string, source: string, deny: boolean): Promise<string> {
  const copy = await readCopyFiles(folder);
  const denies = copy.has(OLD_DENY) || /validationActions:[^:]*Deny/.test(copy.get(BINDING) ?? '');
  const shipped = await readCopyFiles(source);
  const shippedFiles = deny || denies ? denying(shipped) : shipped;
  return FILES.map((name) => {
    const [before, after] = [copy.get(name)?.replaceAll('\r\n', '\n'), shippedFiles.get(name)];
    if (before === after || (SETTINGS.includes(name) && before !== undefined)) return '';
    const path = (text: string | undefined): string => (text === undefined ? '/dev/null' : join(folder, name));
    return createTwoFilesPatch(path(before), path(after), before ?? '', after ?? '', undefined, undefined, {
      headerOptions: FILE_HEADERS_ONLY,
    });
  }).join('');
}

/** The shipped files, with `deny.yaml.off` as the binding. */
function denying(shipped: CopyFiles): CopyFiles {
  const files = new Map(shipped);
  const bindings = files.get(DENY_OFF);
  if (bindings !== undefined) files.set(BINDING, bindings).delete(DENY_OFF);
  return files;
}

/** Merges three versions of a text with `git merge-file`, which needs no repository. */
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Io } from '#authoring/output';
import { withoutGitHookVariables } from '#cluster-client';

/** The texts to merge, in the order of the arguments of `git merge-file`. */
export type MergeVersions = readonly [yours: string, oldTemplate: string, newTemplate: string];

const LABELS = ['yours', 'old-template', 'new-template'];

/** Git's exit code is the number of conflicts, up to this one. A higher one is an error. */
const MOST_CONFLICTS = 127;

export interface MergedText {
  /** The merged text, with Git's markers where both sides have changed the same lines. */
  readonly text: string;
  readonly hasConflict: boolean;
}

/** Merges three versions of a text by lines. `undefined` if Git is needed, and fails or is not installed. */
export async function mergeText(versions: MergeVersions, { env }: Io): Promise<MergedText | undefined> {
  const [yours, oldTemplate, newTemplate] = versions;
  if (yours === oldTemplate) return { text: newTemplate, hasConflict: false };

  const cwd = await mkdtemp(join(tmpdir(), 'postern-merge-'));
  const options = { cwd, env: withoutGitHookVariables(env) };
  try {
    await Promise.all(LABELS.map((label, index) => writeFile(join(cwd, label), versions[index] ?? '')));
    return await new Promise((resolve) => {
      execFile('git', ['merge-file', '--stdout', '--diff3', ...LABELS], options, (error, text) => {
        const hasConflict = typeof error?.code === 'number' && error.code <= MOST_CONFLICTS && text !== '';
        resolve(error && !hasConflict ? undefined : { text, hasConflict });
      });
    });
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
}

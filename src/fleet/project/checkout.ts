/** Whether a checkout has the work of a commit. It asks no remote, and need not have the commit's objects. */
import { existsSync, realpathSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import * as v from 'valibot';
import type { Io } from '#authoring/output';
import type { Read } from '#engine/schema';
import { type Git, gitIn, repositoryOf, strictGitIn } from './git.ts';
import { PROJECT_FILE, type Project } from './project.ts';

export const COMMIT = v.object({
  id: v.pipe(v.string(), v.regex(/^[0-9a-f]{40,64}$/)),
  /** The committer's time, in seconds since the epoch. */
  time: v.number(),
  /** The nearest ones. */
  ancestors: v.array(v.string()),
  /** What the last commit of the project's files made of them: `<blob> <path>`. A squash or a rebase keeps these. */
  changes: v.array(v.string()),
});
export type Commit = Read<typeof COMMIT>;

export interface Checkout {
  readonly head: Commit;
  /** Absent for a detached HEAD, unless CI names the branch. */
  readonly branch?: string;
  has(commit: Commit): Promise<boolean>;
}

const MOST_ANCESTORS = 50;

/**
 * Reads the project's Git checkout. `undefined` outside a repository, and before its first commit. This and `has`
 * reject with `InputError` when Git fails.
 */
export async function checkoutOf({ folder, policies, clusterFolder }: Project, io: Io): Promise<Checkout | undefined> {
  if (repositoryOf(folder) === undefined && !io.env['GIT_DIR']) return undefined;
  // `tryGit` is for questions that fail when the answer is no, or when the clone lacks the commit.
  const [git, tryGit] = [strictGitIn(folder, io), gitIn(folder, io)];
  if ((await git('rev-list', '-1', '--all')) === '') return undefined;
  const [time, id = ''] = (await git('rev-list', '-1', '--timestamp', 'HEAD', '--')).split(' ');
  const branch =
    (await tryGit('symbolic-ref', '--short', 'HEAD')) || io.env['GITHUB_REF_NAME'] || io.env['CI_COMMIT_REF_NAME'];
  // Git refuses a path outside the repository.
  const root = await git('rev-parse', '--show-toplevel');
  const inside = [...policies, ...(clusterFolder ? [clusterFolder] : [])]
    .map((path) => realPath(path))
    .filter((path) => !relative(root, path).startsWith('..'));
  const paths = [PROJECT_FILE, ...inside];
  const changesIn = async (...range: readonly string[]): Promise<readonly string[]> => {
    const log = await git(
      'log',
      '--raw',
      '--no-abbrev',
      '--no-renames',
      '--no-merges',
      '--format=',
      ...range,
      '--',
      ...paths,
    );
    return [...log.matchAll(/^:\d+ \d+ \w+ (\w+) \w+\t(.*)$/gm)].map(([, blob, path]) => `${blob} ${path}`);
  };
  const [ancestors, changes] = await Promise.all([ancestorsOf(git), changesIn('-1')]);
  return {
    head: { id, time: Number(time), ancestors, changes },
    ...(branch && { branch }),
    async has(commit) {
      const base = await tryGit('merge-base', commit.id, id);
      if (base === commit.id || ancestors.includes(commit.id)) return true;
      if (base === id || commit.ancestors.includes(id)) return false;
      if (await (base === '' ? isCutOffAfter(git, commit) : isMerged(git, tryGit, commit))) return true;
      // After a squash or a rebase, a later commit has made the same changes.
      const later = new Set(
        await changesIn(
          `--max-age=${commit.time}`,
          id,
          '--not',
          ...commit.ancestors.filter((one) => ancestors.includes(one)),
        ),
      );
      const ever = new Set(await changesIn());
      return commit.changes.some((one) => later.has(one)) && commit.changes.every((one) => ever.has(one));
    },
  };
}

function realPath(path: string): string {
  return existsSync(path) ? realpathSync(path) : resolve(path);
}

/** A shallow clone hides the parents of its oldest commit, but the object still names them. */
async function ancestorsOf(git: Git): Promise<readonly string[]> {
  const [object, listed] = await Promise.all([
    git('cat-file', 'commit', 'HEAD'),
    git('rev-list', '--skip=1', `-${MOST_ANCESTORS}`, 'HEAD', '--'),
  ]);
  return [...new Set([...(object.match(/(?<=^parent )[0-9a-f]{40,64}$/gm) ?? []), ...(listed.match(/\w+/g) ?? [])])];
}

/** Whether the clone is shallow, and its history begins after the commit. Then only the time can tell. */
async function isCutOffAfter(git: Git, { time, ancestors }: Commit): Promise<boolean> {
  if ((await git('rev-parse', '--is-shallow-repository')) !== 'true') return false;
  const oldest = (await git('rev-list', '--max-parents=0', '--timestamp', 'HEAD', '--')).split('\n');
  return oldest.map((line) => line.split(' ')).some(([at, id = '']) => Number(at) >= time && !ancestors.includes(id));
}

/** Whether a merge of the commit, or of a recent branch that has it, would change nothing. Git before 2.38 cannot tell. */
async function isMerged(git: Git, tryGit: Git, { id }: Commit): Promise<boolean> {
  const tree = await git('rev-parse', 'HEAD^{tree}');
  const branches = await git(
    'for-each-ref',
    `--contains=${id}`,
    '--sort=-committerdate',
    '--count=10',
    '--format=%(objectname)',
  );
  for (const one of [id, ...(branches.match(/\w+/g) ?? [])])
    if ((await tryGit('merge-tree', '--write-tree', 'HEAD', one)) === tree) return true;
  return false;
}

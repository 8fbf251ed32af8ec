/** Runs Git in a folder. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { Io } from '#authoring/output';
import { withoutGitHookVariables } from '#cluster-client';
import { InputError } from '#engine/diagnostics';

/** Resolves to what Git prints. */
export type Git = (...args: readonly string[]) => Promise<string>;

const MAX_OUTPUT_BYTES = 64 * 1024 * 1024;

/** Returns a runner of Git for guards. It rejects with `InputError` when Git fails or is not installed. */
export function strictGitIn(folder: string, { env }: Io): Git {
  // With a hook's GIT_DIR, Git would take `folder` for the root. But a checkout without `.git` has only that variable to go by.
  const options = {
    env: repositoryOf(folder) === undefined ? env : withoutGitHookVariables(env),
    maxBuffer: MAX_OUTPUT_BYTES,
  };
  return (...args) =>
    new Promise((done, fail) =>
      execFile('git', ['-C', folder, ...args], options, (error, out, errors) => {
        if (!error) return done(out.trim());
        const cause = error.code === 'ENOENT' ? 'git is not installed' : errors.trim() || error.message;
        fail(new InputError(cause.replace(/\s+/g, ' ')));
      }),
    );
}

/** Returns a runner of Git whose output is empty when Git fails or is not installed. Guards must not use it. */
export function gitIn(folder: string, io: Io): Git {
  const git = strictGitIn(folder, io);
  return (...args) => git(...args).catch(() => '');
}

interface Remote {
  readonly host?: string | undefined;
  readonly defaultBranch?: string | undefined;
}

/** What the repository that has this folder knows of its remote `origin`, without asking that. */
export async function remoteOf(folder: string, io: Io): Promise<Remote> {
  const repository = repositoryOf(folder);
  if (repository === undefined) return {};

  const git = gitIn(repository, io);
  const [url, head] = await Promise.all([
    git('config', '--get', 'remote.origin.url'),
    git('symbolic-ref', 'refs/remotes/origin/HEAD'),
  ]);
  // Either `scheme://user@host/path` or `user@host:path`.
  const host = url.includes('://') ? /:\/\/(?:[^/]*@)?([\w.-]+)/.exec(url) : /^(?:[^/]*@)?([\w.-]+):/.exec(url);
  return { host: host?.[1]?.toLowerCase(), defaultBranch: head.replace('refs/remotes/origin/', '') || undefined };
}

/**
 * The default branch of the repository that has this folder, without asking a server. Only a clone knows it. Another repository may be on
 * a feature branch, so `main` and `master` come before its present branch.
 */
export async function defaultBranchOf(folder: string, io: Io): Promise<string> {
  const repository = repositoryOf(folder);
  if (repository === undefined) return 'main';
  const git = gitIn(repository, io);
  const { defaultBranch } = await remoteOf(folder, io);
  if (defaultBranch) return defaultBranch;
  for (const place of ['refs/remotes/origin', 'refs/heads'])
    for (const name of ['main', 'master']) if (await git('rev-parse', '--verify', `${place}/${name}`)) return name;
  return (await git('branch', '--show-current')) || 'main';
}

/** The nearest folder with a `.git`, from this one upwards. It asks the file system, so it also works when Git does not. */
export function repositoryOf(folder: string): string | undefined {
  for (let root = resolve(folder); ; root = dirname(root)) {
    if (existsSync(join(root, '.git'))) return root;
    if (dirname(root) === root) return undefined;
  }
}

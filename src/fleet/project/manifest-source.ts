/** Where Flux or Argo CD finds the manifests that `sync` exports. */
import { join, relative, resolve, sep } from 'node:path';
import type { Io } from '#authoring/output';
import { defaultBranchOf, gitIn, repositoryOf } from './git.ts';
import type { Project } from './project.ts';

/** A URL with a host, or `host:path` ("GIT URLS" in the manual of git-clone). `C:\repo` is a folder. */
const NETWORK_REMOTE = /^(?!file:)[^/\\]{2,}:/;

export interface ManifestSource {
  /** The URL of the remote `origin`, as Git has it. */
  readonly remote: string;
  readonly branch: string;
  /** The folder of one cluster, from the root of that branch. */
  readonly path: string;
}

/** Finds where Git has a cluster's manifests. `undefined` without `out`, or if `origin` is missing or a folder. */
export async function manifestSourceOf(
  { folder, out, branch }: Project,
  cluster: string,
  io: Io,
): Promise<ManifestSource | undefined> {
  const [git, repository] = [gitIn(folder, io), repositoryOf(folder)];
  const remote = await git('config', '--get', 'remote.origin.url');
  if (out === undefined || repository === undefined || !NETWORK_REMOTE.test(remote)) return undefined;
  // A branch of its own has only the folder `out`, also when the project is a subfolder of the repository.
  const path = relative(branch === undefined ? repository : folder, resolve(join(out, cluster)));
  return { remote, branch: branch ?? (await defaultBranchOf(folder, io)), path: path.replaceAll(sep, '/') };
}

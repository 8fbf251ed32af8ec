/** Helps a user who has given `--context` the name of a cluster. On EKS, a context is an ARN, so the two never agree. */
import { type Io, oneLine, shellCommand } from '#authoring/output';
import { contextNames } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { loadProject } from '#fleet/project';

/**
 * Prints a cluster's context after a command has failed with the cluster's name in its place. It prints nothing unless
 * the kubeconfig surely lacks a context of that name.
 */
export async function printContextHint(given: string, projectFolder: string | undefined, io: Io): Promise<void> {
  const context = await declaredContext(given, projectFolder);
  if (context === undefined || context === given) return;
  if ((await contextNames(io))?.has(given) !== false) return;

  const flag = shellCommand(['--context', context]);
  io.err(
    `postern: ${oneLine(`\`${given}\` is a cluster of this project, but not a context of your kubeconfig: use ${flag}`)}\n`,
  );
}

/** Without a project that can be read, there is nothing to suggest. */
async function declaredContext(name: string, projectFolder: string | undefined): Promise<string | undefined> {
  try {
    const { clusters } = await loadProject(projectFolder);
    return Object.hasOwn(clusters, name) ? clusters[name]?.context : undefined;
  } catch (error) {
    if (error instanceof InputError) return undefined;
    throw error;
  }
}

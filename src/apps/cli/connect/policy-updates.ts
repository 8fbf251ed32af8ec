/** Tells `doctor` which copies of shipped policies have an update. */
import { outdatedPolicies } from '#authoring/catalog';
import { hasPackage } from '#authoring/files';
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import type { HealthFinding } from '#fleet/operations';
import type { Project } from '#fleet/project';

/**
 * Warns of updates to the project's copies of shipped policies. There are none from the copy of the command in a
 * project, which comes without the shipped policies.
 */
export async function policyUpdates({ policies }: Project, io: Io): Promise<readonly HealthFinding[]> {
  if (!(await hasPackage(io))) return [];

  const messages = await Promise.all(policies.map((folder) => messageFor(folder, io)));
  return messages.flatMap((message) =>
    message === undefined ? [] : [{ check: 'shipped policies', result: 'ok', warning: true, message }],
  );
}

async function messageFor(folder: string, io: Io): Promise<string | undefined> {
  try {
    const names = await outdatedPolicies(folder, io);
    if (names.length === 0) return undefined;

    const flag = folder === 'policies' ? '' : ` --to ${folder || '.'}`;
    return `this release has an update for ${names.join(', ')}: run \`postern add --update${flag}\``;
  } catch (error) {
    if (error instanceof InputError) return error.message;
    throw error;
  }
}

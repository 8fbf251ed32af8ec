/** Compares the project's policy files with its channel, for `postern status` and the console. */

import { relative } from 'node:path';
import { compileSources, readManifests } from '#authoring/files';
import { type Io, someOf, spanToFilePosition } from '#authoring/output';
import { type Diagnostic, InputError } from '#engine/diagnostics';
import {
  changesBetween,
  type Fleet,
  type FleetStatus,
  formatChangesByPolicy,
  publishCommand,
  unlessLost,
} from '#fleet/operations';
import { rolledBackIn } from '#fleet/operations/publish/rolled-back.ts';
import { type Channel, decodeBundle, encodeBundle, StoreError } from '#runtime/bundle';
import { asPublished } from './build-bundle.ts';

export interface UnpublishedFiles {
  /** One line that says what differs, or why the files cannot be compared, with the next step. */
  readonly summary: string;
  /** What a sync would change, in the lines of its plan. Empty if the files have an error. */
  readonly changes: readonly string[];
}

/**
 * Returns `undefined` if the files have the policies of the project's channel or of its candidate, and if that channel
 * or its bundle is missing, which the status says itself. It runs no tests.
 */
export async function findUnpublished(
  fleet: Fleet,
  { channels }: FleetStatus,
  io: Io,
): Promise<UnpublishedFiles | undefined> {
  const channel = channels[fleet.project.channel];
  if (!channel || 'problem' in channel) return undefined;

  try {
    return await compareWithChannel(fleet, channel, io);
  } catch (error) {
    if (!(error instanceof InputError || error instanceof StoreError)) throw error;
    return { summary: `the policy files cannot be compared with what is published: ${error.message}`, changes: [] };
  }
}

async function compareWithChannel(fleet: Fleet, channel: Channel, io: Io): Promise<UnpublishedFiles | undefined> {
  const { project, archive } = fleet;
  const files = await readManifests(project.policies, { ...io, err: () => undefined, progress: () => undefined });
  const { compiled, diagnostics, objects, source } = await compileSources(files);
  if (!compiled) throw new InputError(describeErrors(diagnostics, project.folder));

  const { bytes, digest } = await encodeBundle({ compiled: asPublished(project, compiled, objects), source });
  if (digest === channel.digest || digest === channel.candidate?.digest) return undefined;

  // The digest changes with a comment too, so the policies themselves are compared, both as a bundle gives them.
  const { compiled: wanted } = await decodeBundle(bytes, digest);
  const published = await unlessLost(archive.policies(channel.digest));
  const changes = published ? formatChangesByPolicy(changesBetween(published, wanted), published, wanted) : [];
  if (changes.length === 0) return undefined;

  // A sync stops for such files, so it is not the next step.
  archive.addPolicies(digest, wanted);
  const undone = await rolledBackIn(fleet, project.channel, channel, { digest }, [], false);
  if (undone.length > 0) {
    const problem = `the policy files still have what ${project.channel} has rolled back, in ${someOf(undone, 'objects')}`;
    return { summary: `${problem}: revert or correct that in the files`, changes };
  }

  const preview = publishCommand(project, '--dry-run');
  const summary = `the policy files differ from revision ${channel.revision} of ${project.channel}; ${preview} shows the plan`;
  return { summary, changes };
}

/** Names the files, and leaves their text to `lint`: a status is often passed on. */
function describeErrors(diagnostics: readonly Diagnostic[], folder: string): string {
  const files = diagnostics.flatMap(({ severity, span }) =>
    severity === 'error' && span ? relative(folder, spanToFilePosition(span).file) : [],
  );
  const place = files.length > 0 ? ` in ${someOf([...new Set(files)], 'files')}` : '';
  return `there is an error${place}, which \`postern lint\` shows`;
}

/** Reads from the store what a rollback changes in each cluster, for `rollbackWarning`. */

import { loadManifests } from '#compiler/manifest';
import { type CompiledPolicies, viewOf } from '#engine/policy';
import type { Fleet, MovePlan } from '#fleet/operations';
import { wantedView } from '#fleet/operations/rollout/views.ts';
import { importedPolicies } from '#importer/originals/original.ts';
import { rollbackWarning, type ViewChange } from '#importer/originals/rolled-back.ts';
import { BundleError, type Channel, StoreError } from '#runtime/bundle';
import type { ImportFiles } from './import-files.ts';

/** Resolves to the warning, or to `undefined` if no imported denial is lost. */
export async function checkRollback(
  { project, archive }: Fleet,
  { intent, found, channel }: MovePlan,
  files: ImportFiles,
): Promise<string | undefined> {
  if (!found) return undefined;

  const declared = Object.entries(project.clusters)
    .filter(([, settings]) => (settings.channel ?? project.channel) === intent.channel)
    .map(([name]) => name);
  const clusters = new Set([...declared, ...(found.channel.pins ?? []).flatMap((pin) => pin.clusters)]);
  const viewIn = async (revision: Channel, cluster: string): Promise<CompiledPolicies> => {
    const { digest, labels } = wantedView(revision, cluster, project.clusters[cluster]?.labels ?? {});
    return viewOf(await archive.policies(digest), { labels });
  };

  const changes: ViewChange[] = [];
  try {
    for (const cluster of clusters)
      changes.push({ cluster, before: await viewIn(found.channel, cluster), after: await viewIn(channel, cluster) });
  } catch (error) {
    if (!(error instanceof StoreError || error instanceof BundleError)) throw error;
    return `not checked whether this rollback takes imported denials away; \`postern doctor\` tells: ${error.message}`;
  }
  return rollbackWarning(
    changes,
    importedPolicies(loadManifests(files.policies).documents.map(({ object }) => object)),
  );
}

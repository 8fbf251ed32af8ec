/** Reads the old engines of some clusters, and what postern enforces there, for `leftToDo`. */

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { inClusters } from '#authoring/check';
import type { ManifestFile } from '#authoring/files';
import type { Io } from '#authoring/output';
import { hasCode } from '#cluster-client';
import { loadManifests } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { type CompiledPolicies, viewOf } from '#engine/policy';
import { contextOf, type Fleet, labelsOf, readCluster } from '#fleet/operations';
import {
  ENGINES,
  engineOf,
  engineResources,
  importedPolicies,
  leftToDo,
  type MoveWarning,
  ORIGINALS_FOLDER,
  readDefinitions,
  readEngines,
} from '#importer';
import { BundleError, StoreError } from '#runtime/bundle';
import { readEnforcement } from './enforcement.ts';

interface CheckedCluster {
  readonly name: string;
  /** By default that of postern.yaml. */
  readonly context?: string | undefined;
  /** A probe has just proved that it enforces what the store has for it. */
  readonly isProved: boolean;
  /** False if the command must not call the cluster, as in `sync --out`. */
  readonly hasAccess: boolean;
}

/** Resolves to the warnings of each cluster, by its name. A cluster that cannot be read gets one that says so. */
export type MoveCheck = (
  clusters: readonly CheckedCluster[],
  planned: CompiledPolicies | undefined,
) => Promise<ReadonlyMap<string, readonly MoveWarning[]>>;

/** `files` are those of the project's policies that name an original. */
export function moveCheck(fleet: Fleet, files: readonly ManifestFile[], io: Io): MoveCheck {
  const imported = importedPolicies(loadManifests(files).documents.map(({ object }) => object));
  const importedEngines = ENGINES.filter((engine) => imported.some(({ original }) => original.engine === engine));
  const notLooked = (reason: string): readonly MoveWarning[] => [
    {
      code: 'old-engine',
      isSettled: false,
      message: `did not look for what is left in ${importedEngines.join(' and ')}: ${reason}`,
    },
  ];

  // Without access, nothing shows that a move has ended, except that the team has removed the saved originals.
  const folders = files.map(({ name }) => join(dirname(dirname(name)), ORIGINALS_FOLDER));
  const isUnderWay = [...new Set(folders)].some(existsSync);
  const withoutAccess = isUnderWay ? notLooked(NO_ACCESS) : [];

  const warningsOf = async (
    checked: CheckedCluster,
    planned: CompiledPolicies | undefined,
  ): Promise<readonly MoveWarning[]> => {
    const { name, isProved, hasAccess } = checked;
    const cluster = await readCluster(fleet.store, name);
    const context = checked.context ?? contextOf(fleet.project, name, cluster);
    if (!hasAccess || (await fleet.lacksContext(context))) return withoutAccess;

    // Discovery needs no right, so a cluster without an old engine gets no warning from any account.
    const client = fleet.cluster(context);
    const { served } = await client.resources();
    const groups = engineResources(served).map(({ group }) => group);
    const engines = importedEngines.filter((engine) => groups.some((group) => engineOf(group) === engine));
    if (engines.length === 0) return [];

    return leftToDo({
      context,
      engines,
      imported,
      manifests: [...(await readDefinitions(io, context)), ...(await readEngines(client, context, served))],
      enforcement: await readEnforcement(fleet, name, cluster, isProved),
      planned: planned && viewOf(planned, { labels: labelsOf(fleet.project, name, cluster) }),
      now: fleet.now(),
    });
  };

  return async (clusters, planned) => {
    const byName = new Map(clusters.map((cluster) => [cluster.name, cluster]));
    const warnings = new Map<string, readonly MoveWarning[]>();
    const checkOne = async (name: string): Promise<void> => {
      const found = await warningsOf(byName.get(name) as CheckedCluster, planned).catch((error: unknown) => {
        if (!(error instanceof InputError || error instanceof StoreError || error instanceof BundleError)) throw error;
        return notLooked(hasCode(error, 'forbidden') ? NO_RIGHT : error.message);
      });
      warnings.set(name, found);
    };
    await inClusters([...byName.keys()], checkOne, io);
    return warnings;
  };
}

const NO_ACCESS = `\`postern doctor\` does that where kubectl reaches the cluster. After the move, remove the import's folder \`${ORIGINALS_FOLDER}\` to end this warning`;
const NO_RIGHT =
  'that needs the right to list its policies, CustomResourceDefinitions, Namespaces and ConfigMaps, as `postern import` does';

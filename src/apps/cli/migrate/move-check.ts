/** Reads the old engines of some clusters, and what postern enforces there, for `leftToDo`. */

import { inClusters } from '#authoring/check';
import type { Io } from '#authoring/output';
import { hasCode } from '#cluster-client';
import { loadManifests } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { type CompiledPolicies, viewOf } from '#engine/policy';
import { once } from '#engine/values';
import { contextOf, type Fleet, readCluster, wantedLabelsOf } from '#fleet/operations';
import {
  ENGINES,
  engineOf,
  engineResources,
  importedPolicies,
  type LeftToDo,
  leftToDo,
  openFolder,
  readClusterDefinitions,
  readEngines,
  readSavedOriginals,
  withCopiedConfigMaps,
} from '#importer';
import { BundleError, StoreError } from '#runtime/bundle';
import { readEnforcement } from './enforcement.ts';
import type { ImportFiles } from './import-files.ts';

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
) => Promise<ReadonlyMap<string, LeftToDo>>;

const NOTHING_LEFT: LeftToDo = { warnings: [], cutOver: '' };

export function moveCheck(fleet: Fleet, files: ImportFiles, io: Io): MoveCheck {
  const imported = importedPolicies(loadManifests(files.policies).documents.map(({ object }) => object));
  const named = ENGINES.filter((engine) => imported.some(({ original }) => original.engine === engine));
  const importedEngines = named.length > 0 ? named : ENGINES;
  const notLooked = (reason: string, isRemark = false): LeftToDo => {
    const message = `did not look for what is left in ${importedEngines.join(' and ')}: ${reason}`;
    return { warnings: [{ code: 'old-engine', message, isRemark }], cutOver: '' };
  };

  // Without access, nothing shows that a move has ended. So this is said for good, and as no warning.
  const withoutAccess = files.folders.length > 0 ? notLooked(NO_ACCESS, true) : NOTHING_LEFT;
  const folders = once(() => Promise.all(files.folders.map((path) => openFolder(path, false))));

  const warningsOf = async (checked: CheckedCluster, planned: CompiledPolicies | undefined): Promise<LeftToDo> => {
    const { name, isProved, hasAccess } = checked;
    const cluster = await readCluster(fleet.store, name);
    const context = checked.context ?? contextOf(fleet.project, name, cluster);
    if (!hasAccess || (await fleet.lacksContext(context))) return withoutAccess;

    // Discovery needs no right, so any account can check a cluster without an old engine.
    const client = fleet.cluster(context);
    const { served } = await client.resources();
    const groups = engineResources(served).map(({ group }) => group);
    const engines = importedEngines.filter((engine) => groups.some((group) => engineOf(group) === engine));
    if (engines.length + files.folders.length === 0) return NOTHING_LEFT;

    const manifests =
      groups.length > 0
        ? [...(await readClusterDefinitions(io, context)), ...(await readEngines(client, context, served))]
        : loadManifests(files.definitions).documents.filter(({ kind }) => kind === 'CustomResourceDefinition');
    const saved = (await folders()).map((folder) => readSavedOriginals(folder, { name, context }, manifests));
    const originals = (await Promise.all(saved)).flat();
    const enforcement = await readEnforcement(fleet, name, cluster);

    return leftToDo({
      context,
      engines,
      imported,
      manifests: await withCopiedConfigMaps(client, context, manifests, enforcement?.view.params ?? []),
      saved: originals,
      enforcement,
      isProved,
      planned: planned && viewOf(planned, { labels: wantedLabelsOf(fleet.project, name, cluster) }),
      now: fleet.now(),
    });
  };

  return async (clusters, planned) => {
    const byName = new Map(clusters.map((cluster) => [cluster.name, cluster]));
    const warnings = new Map<string, LeftToDo>();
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

const NO_ACCESS = '`postern doctor` does that where kubectl reaches the cluster';
const NO_RIGHT =
  'that needs the right to list its policies, CustomResourceDefinitions, Namespaces and ConfigMaps, as `postern import` does';

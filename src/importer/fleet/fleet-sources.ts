/** Reads the clusters of an import, and adds them to those that its folder has. */

import { inClusters } from '#authoring/check';
import type { Io } from '#authoring/output';
import type { Manifest } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import type { KnownObjects } from '../cluster.ts';
import { addReading } from '../folder/add-reading.ts';
import type { FolderState } from '../folder/folder-state.ts';
import { earlierImport, type ImportFolder, requireCompleteImport } from '../folder/import-folder.ts';
import { firstImportSource, type ImportSource } from '../folder/source.ts';
import type { TargetCluster } from '../plan-import.ts';
import { scopeSelectsLabels, widenScope } from './cluster-selectors.ts';

export interface FleetInput {
  readonly folder: ImportFolder;
  /** All clusters of the project, by name. */
  readonly declared: ReadonlyMap<string, { readonly context: string; readonly target: TargetCluster }>;
  /** Selects the clusters to read, and is empty for all. Without it, only the folder is read. */
  readonly selector: string | undefined;
  /** The ConfigMaps among the project's policies. */
  readonly params: readonly Manifest[];
  /** Reads the originals of one cluster. Throws `InputError`. */
  readCluster(io: Io, context: string, known: KnownObjects): Promise<readonly Manifest[]>;
}

export interface FleetSources {
  /** They include clusters that are no longer declared, whose originals stay saved. */
  readonly sources: readonly ImportSource[];
  /** The selector within which the policies are bound. */
  readonly scope: string;
}

/** Reads the chosen clusters' originals. Throws `InputError` if one cannot be read, or does not fit the folder. */
export async function readFleetSources(
  input: FleetInput,
  state: FolderState | undefined,
  io: Io,
): Promise<FleetSources> {
  const { folder, declared, selector } = input;
  const labelsOf = (cluster: string) => declared.get(cluster)?.target.labels ?? {};
  const earlier = earlierImport(folder);
  const sources = new Map(
    earlier.sources.map((source) => withClusterName(source, input)).map((source) => [source.cluster, source]),
  );

  const chosen = [...declared.keys()].filter(
    (name) => selector !== undefined && scopeSelectsLabels(selector, labelsOf(name)),
  );
  const unread = [...sources.keys()].filter((name) => declared.has(name) && !chosen.includes(name));
  if (unread.length > 0) requireCompleteImport(folder, `--all, or a selector for ${unread.join(', ')} too`);

  const isFirst = sources.size === 0 || !earlier.isWhole;
  const labels = [...unread, ...chosen].map(labelsOf);
  const scope = isFirst ? (selector ?? '') : widenScope(earlier.selector, selector ?? earlier.selector, labels);

  for (const read of await readEach(chosen, sources, input, io)) {
    const isFounder = earlier.sources.length === 0;
    const joinedLater = !isFounder && scopeSelectsLabels(earlier.selector, labelsOf(read.cluster));
    const targets = [declared.get(read.cluster)?.target ?? {}];
    const source = addReading(sources.get(read.cluster), { ...read, joinedLater, isFounder }, state, targets);
    sources.set(read.cluster, source);
  }
  return { sources: [...sources.values()], scope };
}

/** Lets the import of one cluster grow into that of a fleet. */
function withClusterName(source: ImportSource, { folder, declared }: FleetInput): ImportSource {
  if (source.cluster !== '') return source;

  const [cluster] = [...declared].find(([, { context }]) => source.isCluster && context === source.context) ?? [];
  if (cluster !== undefined) return { ...source, cluster };
  throw new InputError(
    `\`${folder.path}\` is not known to be the import of a cluster of postern.yaml: update it once with that cluster's --context, or give another --out`,
  );
}

async function readEach(
  clusters: readonly string[],
  earlier: ReadonlyMap<string, ImportSource>,
  { declared, params, readCluster }: FleetInput,
  io: Io,
): Promise<readonly ImportSource[]> {
  const readOne = async (cluster: string, clusterIo: Io): Promise<ImportSource> => {
    const context = declared.get(cluster)?.context ?? cluster;
    clusterIo.progress('reading the policies');
    const known = { saved: earlier.get(cluster)?.saved ?? [], copies: params.map(({ object }) => object) };
    return firstImportSource({ cluster, context, isCluster: true }, await readCluster(clusterIo, context, known));
  };

  const outcomes = await inClusters(clusters, readOne, io);
  const failures = outcomes.flatMap((outcome) =>
    'failure' in outcome ? `${outcome.cluster}: ${outcome.failure}` : [],
  );
  if (failures.length > 0)
    throw new InputError(
      `nothing was written, because a cluster that cannot be read would not get its own policies. Leave it out with --selector, or fix this: ${failures.join('; ')}`,
    );
  return outcomes.flatMap((outcome) => ('found' in outcome ? outcome.found : []));
}

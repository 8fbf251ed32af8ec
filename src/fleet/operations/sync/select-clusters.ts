/** Compares the clusters of postern.yaml with those of the store, and chooses the ones that a sync changes. */
import { InputError } from '#engine/diagnostics';
import { selectorMatches } from '#engine/kubernetes';
import type { DeclaredCluster, Project, SyncDelivery } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { readClusters } from '../documents/clusters.ts';
import { connectionOf, declarationOf, declaredIn } from '../documents/connection.ts';
import { hasLeft } from '../documents/last-delivery.ts';
import type { Fleet } from '../fleet.ts';
import { adoptCommand } from '../hints.ts';
import type { SyncJob } from './plan-channels.ts';
import { undeclaredFolders } from './remove-folders.ts';
import type { ClusterResult } from './sync-clusters.ts';

export interface ClusterSelection {
  readonly stored: ReadonlyMap<string, Cluster>;
  /** The settings of each cluster that is declared or stored. */
  readonly all: Project['clusters'];
  readonly selected: readonly (readonly [name: string, settings: DeclaredCluster])[];
  /** The names of the stored clusters that postern.yaml lacks. */
  readonly undeclared: readonly string[];
  /** A failure for each cluster whose file has an error. */
  readonly broken: readonly ClusterResult[];
}

/**
 * Chooses the declared clusters that the job names or selects, and lists the undeclared and the broken ones. Throws
 * `InputError` if the project declares no cluster, or the selector matches none.
 */
export async function selectClusters(
  fleet: Fleet,
  { selector, only, delivery }: SyncJob,
  stored: ReadonlyMap<string, Cluster>,
): Promise<ClusterSelection> {
  const { project } = fleet;
  const undeclaredSettings = undeclaredAmong(project, stored);
  const undeclared = Object.keys(undeclaredSettings).filter((name) => !project.broken?.has(name));
  const broken = brokenResults(project, stored);

  const declared = Object.entries(project.clusters);
  if (declared.length === 0 && !(await hasLastClusterLeft(fleet, stored, delivery))) {
    const adopt = `${await adoptCommand(fleet, delivery)} adds those that are connected`;
    const fix = undeclared.length > 0 ? adopt : 'add `clusters: {prod: {context: prod}}`';
    throw new InputError(`postern.yaml declares no cluster: ${fix}`);
  }

  const selected = declared
    .filter(([name]) => !only || only.includes(name))
    .filter(([, { labels = {} }]) => !selector || selectorMatches(selector, labels));
  if (selector && selected.length === 0)
    throw new InputError('no cluster of postern.yaml has labels that the selector matches');

  return { stored, all: { ...undeclaredSettings, ...project.clusters }, selected, undeclared, broken };
}

/** A failure for each file with an error. Throws `InputError` if no other cluster can be synced without that file. */
function brokenResults(project: Project, stored: ReadonlyMap<string, Cluster>): readonly ClusterResult[] {
  return [...(project.broken ?? [])].map(([name, failure]) => {
    // The project gets the release's image only while some cluster asks for a Pod. If the broken file was the only one
    // that did, the other clusters would lose their senders.
    const losesImage = project.image === undefined && connectionOf(name, stored.get(name)).record.hasSender;
    if (losesImage || Object.keys(project.clusters).length === 0) throw new InputError(failure);
    return { name, actions: [], diagnostics: [], failure };
  });
}

/**
 * Whether a project without clusters has just removed its last exported one, so that the sync may go on and remove its
 * folder. A project that loses several clusters at once has more likely lost its folder of clusters.
 */
async function hasLastClusterLeft(
  fleet: Fleet,
  stored: ReadonlyMap<string, Cluster>,
  delivery: SyncDelivery,
): Promise<boolean> {
  if (delivery.kind !== 'export' || stored.size === 0) return false;
  const haveAllLeft = [...stored].every(([name, cluster]) => hasLeft(fleet.project, name, cluster));
  return haveAllLeft && (await undeclaredFolders(fleet, delivery.folder)).length <= 1;
}

/** The stored settings of the connected clusters that postern.yaml lacks, or whose file has an error. */
export async function undeclaredClusters({
  project,
  store,
}: Fleet): Promise<Readonly<Record<string, DeclaredCluster>>> {
  return undeclaredAmong(project, (await readClusters(store)).clusters);
}

function undeclaredAmong(project: Project, stored: ReadonlyMap<string, Cluster>): Project['clusters'] {
  const missing = [...stored].filter(([name]) => !declaredIn(project, name));
  return Object.fromEntries(missing.map(([name, cluster]) => [name, declarationOf(project, name, cluster)]));
}

import { type Io, someOf } from '#authoring/output';
import { saveImport } from '../folder/save-import.ts';
import { type HandOver, handOverFiles, handOverText } from '../originals/hand-over.ts';
import { STEPS_FOLDER } from '../originals/saved.ts';
import { LATER_CLUSTER } from './cluster-selectors.ts';
import type { FleetLayout } from './fleet-layout.ts';
import { printFleetReport } from './fleet-report.ts';
import type { PolicyVersion } from './merge-clusters.ts';
import { type FleetImport, type FleetImportOptions, planFleetImport } from './plan-fleet-import.ts';

/**
 * Runs the import. Resolves to whether everything was taken over. Throws `InputError`, before it writes, if a cluster
 * cannot be read.
 */
export async function runFleetImport(options: FleetImportOptions, io: Io): Promise<boolean> {
  const planned = await planFleetImport(options, io);
  await saveFiles(planned, options, io);
  await labelClusters(planned.layout, options, io);
  return printFleetReport(planned, options, io);
}

/** Writes the merged policies. Each cluster's originals and steps get files of their own. */
async function saveFiles(
  { sources, scope, layout, plan, imports }: FleetImport,
  { folder, declared }: FleetImportOptions,
  io: Io,
): Promise<void> {
  // A cluster that is no longer declared keeps its saved originals.
  const undeclared = sources.filter(({ cluster }) => !declared.has(cluster)).map((source) => ({ source, steps: [] }));
  const ofClusters = [...imports, ...undeclared].flatMap((handOver) => [...clusterFiles(handOver, folder.path)]);

  const files = new Map([...plan.files, ...ofClusters]);
  await saveImport(folder, { ...plan, files }, layout.allTranslations, { selector: scope, names: layout.names }, io);
}

/** Returns the files of one cluster by their paths: its saved originals, what stays in its Kyverno, and its steps. */
function clusterFiles(imported: HandOver, out: string): ReadonlyMap<string, string> {
  if (imported.steps.length === 0) return handOverFiles(imported);
  return new Map([
    ...handOverFiles(imported),
    [`${STEPS_FOLDER}/${imported.source.cluster}.txt`, handOverText(imported, out)],
  ]);
}

/** Gives a label with its own name to each cluster that needs one and lacks it. */
async function labelClusters(
  { translations, versions, labels, selectors }: FleetLayout,
  { addLabel }: FleetImportOptions,
  io: Io,
): Promise<void> {
  const all = translations.map(({ source }) => source.cluster);
  const needLabel = versions.some(differsAndIsNotShared) ? all : selectors.named();
  const unlabelled = needLabel.filter((cluster) => labels.get(cluster)?.[selectors.ownKey] === undefined);
  if (unlabelled.length === 0) return;

  for (const cluster of unlabelled) await addLabel(cluster, selectors.ownKey);
  io.out(`added the label \`${selectors.ownKey}\` to ${someOf(unlabelled, 'clusters')}, for bindings to select them\n`);
}

/** `lint` warns of a cluster without any version of such a policy, unless its label shows that it was imported. */
function differsAndIsNotShared(versions: readonly PolicyVersion[]): boolean {
  const bindings = versions.flatMap((version) => version.bindings);
  return bindings.length > 1 && !bindings.some(({ clusters }) => clusters.includes(LATER_CLUSTER));
}

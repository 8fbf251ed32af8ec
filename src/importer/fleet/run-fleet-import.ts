/**
 * Runs `postern import --all`. It imports each cluster by itself, merges the results into one set of policies
 * (merge-clusters.ts), and prints one report. Each cluster's originals and steps get files of their own.
 */

import { join } from 'node:path';
import { type Io, oneLine, someOf, table } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { groupBy, groupsOf } from '#engine/values';
import type { ImportEntry } from '../entry.ts';
import { paramChoicesIn } from '../folder/folder-state.ts';
import { readEarlierFiles } from '../folder/import-folder.ts';
import { originKeyOf } from '../folder/placements.ts';
import { documentsAfter, type FolderPlan, planFolder } from '../folder/plan-folder.ts';
import { saveImport } from '../folder/save-import.ts';
import type { ImportSource } from '../folder/source.ts';
import { asWritten } from '../folder/update-report.ts';
import { coverageGaps } from '../gatekeeper/coverage.ts';
import { imageTimeoutOf } from '../kyverno/images/image-timeout.ts';
import { settingsAmong } from '../kyverno/settings.ts';
import { type HandOver, handOverFiles, handOverText } from '../originals/hand-over.ts';
import { ENGINES } from '../originals/original.ts';
import { STEPS_FOLDER } from '../originals/saved.ts';
import type { OriginalStep } from '../originals/steps.ts';
import { type ImportTranslation, stepPlanner, translateSource } from '../plan-import.ts';
import {
  conclusion,
  entryTitle,
  printCounts,
  printGaps,
  printNativeAdvice,
  printNotes,
  printPastTrial,
  printRemoved,
  printSettings,
  printTimeout,
} from '../report.ts';
import type { ImportOptions } from '../run-import.ts';
import { LATER_CLUSTER } from './cluster-selectors.ts';
import { clustersText, differencesText } from './differences.ts';
import { layOutFleet } from './fleet-layout.ts';
import { type FleetInput, readFleetSources } from './fleet-sources.ts';
import type { PolicyVersion } from './merge-clusters.ts';

export interface FleetImportOptions extends FleetInput, Pick<ImportOptions, 'warn' | 'keepTimeout' | 'projectFiles'> {
  /** Gives a cluster of the project a label whose value is its name. */
  addLabel(cluster: string, key: string): Promise<void>;
}

interface ClusterImport extends ImportTranslation {
  readonly cluster: string;
  readonly steps: readonly OriginalStep[];
}

/**
 * Runs the import. Resolves to whether everything was taken over. Throws `InputError`, before it writes, if a cluster
 * cannot be read.
 */
export async function runFleetImport(options: FleetImportOptions, io: Io): Promise<boolean> {
  const { folder, declared, warn, params, projectFiles = [], addLabel } = options;
  const state = await readEarlierFiles(folder);
  const choices = paramChoicesIn(state, params);
  const { sources, scope } = await readFleetSources(options, state, io);

  // Translate and merge.
  const translator = (isTrial: boolean) => (source: ImportSource) =>
    translateSource(source, isTrial, io.now(), choices);
  const layout = layOutFleet(sources, scope, translator(warn), options);
  const { allTranslations, translations, labels, selectors, versions, names } = layout;
  const clusters = translations.map(({ source }) => source.cluster);
  if (translations.every(({ entries }) => entries.length === 0))
    throw new InputError('found no policy of Kyverno or Gatekeeper, and no native one');

  const plan = await planFolder(folder, layout, translations, projectFiles, (earlier, wasTrial) =>
    // Without the clusters' settings, nothing shows which versions they had.
    folder.record.isWhole ? layOutFleet(earlier, folder.record.selector, translator(wasTrial), options) : layout,
  );

  // Choose the steps, for the labels that the clusters are about to get.
  const stepsOf = stepPlanner(documentsAfter(plan, params), io.now());
  const imports = translations.map((translation): ClusterImport => {
    const { cluster } = translation.source;
    const target = {
      ...declared.get(cluster)?.target,
      labels: { ...labels.get(cluster), [selectors.ownKey]: cluster },
    };
    return { ...asWritten(translation, plan), cluster, steps: stepsOf(translation, [target]) };
  });

  // Write. A cluster that is no longer declared keeps its saved originals.
  const undeclared = sources.filter(({ cluster }) => !declared.has(cluster)).map((source) => ({ source, steps: [] }));
  const ofClusters = [...imports, ...undeclared].flatMap((handOver) => [...clusterFiles(handOver, folder.path)]);
  const files = new Map([...plan.files, ...ofClusters]);
  await saveImport(folder, { ...plan, files }, allTranslations, { selector: scope, names }, io);

  const needLabel = versions.some(differsAndIsNotShared) ? clusters : selectors.named();
  const labelled = needLabel.filter((cluster) => labels.get(cluster)?.[selectors.ownKey] === undefined);
  for (const cluster of labelled) await addLabel(cluster, selectors.ownKey);
  if (labelled.length > 0)
    io.out(`added the label \`${selectors.ownKey}\` to ${someOf(labelled, 'clusters')}, for bindings to select them\n`);

  return printReport(imports, versions, plan, layout.definitionNotes, options, io);
}

/** `lint` warns of a cluster without any version of such a policy, unless its label shows that it was imported. */
function differsAndIsNotShared(versions: readonly PolicyVersion[]): boolean {
  const bindings = versions.flatMap((version) => version.bindings);
  return bindings.length > 1 && !bindings.some(({ clusters }) => clusters.includes(LATER_CLUSTER));
}

/** Resolves to whether everything was taken over. */
async function printReport(
  imports: readonly ClusterImport[],
  versions: readonly (readonly PolicyVersion[])[],
  plan: FolderPlan,
  definitionNotes: readonly string[],
  { folder: { path: out }, warn, keepTimeout }: FleetImportOptions,
  io: Io,
): Promise<boolean> {
  const settings = imports
    .filter(({ steps }) => steps.some(({ original }) => original.engine === 'Kyverno'))
    .map(({ source }) => settingsAmong(source.saved));
  for (const [first] of groupsOf(settings, ({ origin, untranslated }) => `${origin} ${untranslated}`))
    printSettings(first, io);
  const allEntries = imports.flatMap((imported) => imported.entries);
  const seconds = imageTimeoutOf(allEntries);
  if (seconds !== undefined) printTimeout(seconds, await keepTimeout(out, seconds), io);

  const entries = distinctEntries(imports);
  printGaps(coverageGaps(allEntries), io);
  printNotes(entries, false, io);
  printRemoved(imports, io);
  if (warn) printPastTrial(imports, io);
  printDifferences(imports, versions, plan, io);
  for (const note of definitionNotes) io.err(`${oneLine(note)}\n`);
  io.err(stepCounts(imports, out));

  const leftOut = entries.filter(({ refusal }) => refusal).length;
  const written = plan.placements.filter(({ folder }) => plan.result.get(`${folder}/policy.yaml`));
  printCounts(written.length, leftOut, io);
  printConclusions(imports, io);
  printNativeAdvice(allEntries, io);
  return leftOut === 0;
}

/** Prints the table of differences, for the policies whose files have their translation. */
function printDifferences(
  imports: readonly ClusterImport[],
  versions: readonly (readonly PolicyVersion[])[],
  { differing }: FolderPlan,
  io: Io,
): void {
  const changed = new Set(differing.map(({ origin }) => origin));
  const compared = versions.filter((group) => group.every(({ value }) => !changed.has(originKeyOf(value.policy))));
  const clusters = imports.map(({ cluster }) => cluster);
  if (compared.length > 0) io.err(differencesText(compared, clusters));

  const folders = differing.map(({ folder }) => folder);
  if (folders.length > 0)
    io.err(
      `Not compared between the clusters, because not all their files are updated: ${someOf(folders, 'policies')}\n`,
    );
}

/** Returns the entries of all clusters. Those that the report would print alike count once. */
function distinctEntries(imports: readonly ClusterImport[]): readonly ImportEntry[] {
  const printed = (entry: ImportEntry): string =>
    JSON.stringify([entryTitle(entry), entry.notes, entry.refusal?.message]);
  return groupsOf(
    imports.flatMap(({ entries }) => entries),
    printed,
  ).map(([first]) => first);
}

/** Returns the files of one cluster by their paths: its saved originals, what stays in its Kyverno, and its steps. */
function clusterFiles(imported: HandOver, out: string): ReadonlyMap<string, string> {
  if (imported.steps.length === 0) return handOverFiles(imported);
  return new Map([
    ...handOverFiles(imported),
    [`${STEPS_FOLDER}/${imported.source.cluster}.txt`, handOverText(imported, out)],
  ]);
}

/**
 * Writes a table with the number of steps in each cluster. The commands of a whole fleet are too many for a terminal.
 */
function stepCounts(imports: readonly ClusterImport[], out: string): string {
  const actions = ['delete', 'replace', 'keep'];
  const counts = ({ steps }: ClusterImport): readonly string[] =>
    actions.map((wanted) => String(steps.filter(({ action }) => action === wanted).length));
  const all = imports.map(({ cluster }) => cluster);
  const rows = groupsOf(
    imports.filter(({ steps }) => steps.length > 0),
    (imported) => counts(imported).join(),
  ).map((group) => [
    ...counts(group[0]),
    clustersText(
      group.map(({ cluster }) => cluster),
      all,
    ),
  ]);
  if (rows.length === 0) return '';

  const lines = table([[...actions, 'clusters'], ...rows], Number.POSITIVE_INFINITY).replace(/^(?=.)/gm, '  ');
  return `What to do with the originals: ${join(out, STEPS_FOLDER)} has the reasons and commands\n${lines}`;
}

function printConclusions(imports: readonly ClusterImport[], io: Io): void {
  const all = imports.map(({ cluster }) => cluster);
  for (const engine of ENGINES) {
    for (const [text, group] of groupBy(imports, ({ steps }) => conclusion(engine, steps))) {
      const clusters = group.map(({ cluster }) => cluster);
      if (text !== '') io.err(`in ${clustersText(clusters, all)}: ${text}`);
    }
  }
}

/** Prints one report for the imports of all clusters. What the clusters have in common is said once. */

import { join } from 'node:path';
import { type Io, oneLine, someOf, table } from '#authoring/output';
import { groupBy, groupsOf } from '#engine/values';
import type { ImportEntry } from '../entry.ts';
import { originKeyOf } from '../folder/placements.ts';
import type { FolderPlan } from '../folder/plan-folder.ts';
import { coverageGaps } from '../gatekeeper/coverage.ts';
import { imageTimeoutOf } from '../kyverno/images/image-timeout.ts';
import { settingsAmong } from '../kyverno/settings.ts';
import { ENGINES } from '../originals/original.ts';
import { STEPS_FOLDER } from '../originals/saved.ts';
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
import { clustersText, differencesText } from './differences.ts';
import type { PolicyVersion } from './merge-clusters.ts';

import type { ClusterImport, FleetImport, FleetImportOptions } from './plan-fleet-import.ts';

/** Prints the report. Resolves to whether everything was taken over. */
export async function printFleetReport(
  { imports, plan, layout: { versions, definitionNotes } }: FleetImport,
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

/**
 * Runs `postern import --all`. It imports each cluster by itself, merges the results into one set of policies
 * (merge-clusters.ts), and prints one report. Each cluster's originals and steps get files of their own.
 */

import { join } from 'node:path';
import { type Io, oneLine, someOf, table } from '#authoring/output';
import type { Manifest } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { groupBy, groupsOf, listAt } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';
import type { Entry } from '../entry.ts';
import { documentsAfter, earlierImport, saveImport } from '../folder/import-folder.ts';
import { coverageGaps } from '../gatekeeper/coverage.ts';
import { imageTimeoutOf } from '../kyverno/images/image-timeout.ts';
import { settingsAmong } from '../kyverno/settings.ts';
import { type HandOver, handOverFiles, handOverText } from '../originals/hand-over.ts';
import { ENGINES } from '../originals/original.ts';
import { STEPS_FOLDER } from '../originals/saved.ts';
import type { Step } from '../originals/steps.ts';
import { entryKey, stepPlanner, type Translation, translateSource } from '../plan-import.ts';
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
import { definitionsFor } from '../verify.ts';
import { policyFiles } from '../write.ts';
import { clusterSelectors, LATER_CLUSTER } from './cluster-selectors.ts';
import { clustersText, differencesText } from './differences.ts';
import { type FleetInput, readFleetSources } from './fleet-sources.ts';
import { entriesForLaterCluster } from './later-cluster.ts';
import { type ClusterPolicies, mergeClusters, type PolicyVersion } from './merge-clusters.ts';

export interface FleetImportOptions extends FleetInput, Pick<ImportOptions, 'warn' | 'params' | 'keepTimeout'> {
  /** Gives a cluster of the project a label whose value is its name. */
  addLabel(cluster: string, key: string): Promise<void>;
}

interface ClusterImport extends Translation {
  readonly cluster: string;
  readonly steps: readonly Step[];
}

/**
 * Runs the import. Resolves to whether everything was taken over. Throws `InputError`, before it writes, if a cluster
 * cannot be read.
 */
export async function runFleetImport(options: FleetImportOptions, io: Io): Promise<boolean> {
  const { folder, declared, warn, params, addLabel } = options;
  const { sources, scope } = await readFleetSources(options, io);
  const saved = sources.map((source) => translateSource(source, warn, io.now()));
  const translations = saved.filter(({ source }) => declared.has(source.cluster));
  const clusters = translations.map(({ source }) => source.cluster);
  if (translations.every(({ entries }) => entries.length === 0))
    throw new InputError('found no policy of Kyverno or Gatekeeper, and no native one');

  // Merge.
  const labels = new Map([...declared].map(([name, { target }]) => [name, target.labels ?? {}]));
  const selectors = clusterSelectors(labels, clusters, scope);
  const bound = policiesByCluster(translations, entriesForLaterCluster(saved, warn, io.now()));
  const { versions, names } = mergeClusters(bound, selectors.of, earlierImport(folder).names);
  const policies = versions.flat().map(({ value }) => value);
  const definitions = chooseDefinitions(saved);
  const files = policyFiles(policies, definitions.chosen);

  // Choose the steps, for the labels that the clusters are about to get.
  const stepsOf = stepPlanner(await documentsAfter(folder, files, params), io.now());
  const imports = translations.map((translation): ClusterImport => {
    const { cluster } = translation.source;
    const target = {
      ...declared.get(cluster)?.target,
      labels: { ...labels.get(cluster), [selectors.ownKey]: cluster },
    };
    return { ...translation, cluster, steps: stepsOf(translation, [target]) };
  });

  // Write. A cluster that is no longer declared keeps its saved originals.
  const undeclared = sources.filter(({ cluster }) => !declared.has(cluster)).map((source) => ({ source, steps: [] }));
  const ofClusters = [...imports, ...undeclared].flatMap((handOver) => [...clusterFiles(handOver, folder.path)]);
  await saveImport(folder, new Map([...files, ...ofClusters]), saved, { selector: scope, names }, io);

  const needLabel = versions.some(differsAndIsNotShared) ? clusters : selectors.named();
  const labelled = needLabel.filter((cluster) => labels.get(cluster)?.[selectors.ownKey] === undefined);
  for (const cluster of labelled) await addLabel(cluster, selectors.ownKey);
  if (labelled.length > 0)
    io.out(`added the label \`${selectors.ownKey}\` to ${someOf(labelled, 'clusters')}, for bindings to select them\n`);

  return printReport(imports, versions, definitions.notes, options, io);
}

/** A cluster that has joined later keeps what it got then, for each rule of which it has no version of its own. */
function policiesByCluster(
  translations: readonly Translation[],
  forLater: readonly Entry[],
): readonly ClusterPolicies[] {
  const policiesOf = (entries: readonly Entry[]) => entries.flatMap(({ policies }) => policies);
  const imported = translations.map(({ source, entries }) => {
    const own = new Set(entries.map(entryKey));
    const inherited = source.joinedLater ? forLater.filter((entry) => !own.has(entryKey(entry))) : [];
    return { cluster: source.cluster, policies: policiesOf([...entries, ...inherited]) };
  });
  return [...imported, { cluster: LATER_CLUSTER, policies: policiesOf(forLater) }];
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
  io.err(
    differencesText(
      versions,
      imports.map(({ cluster }) => cluster),
    ),
  );
  for (const note of definitionNotes) io.err(`${oneLine(note)}\n`);
  io.err(stepCounts(imports, out));

  const leftOut = entries.filter(({ refusal }) => refusal).length;
  printCounts(versions.flat().length, leftOut, io);
  printConclusions(imports, io);
  printNativeAdvice(allEntries, io);
  return leftOut === 0;
}

/** Returns the entries of all clusters. Those that the report would print alike count once. */
function distinctEntries(imports: readonly ClusterImport[]): readonly Entry[] {
  const printed = (entry: Entry): string => JSON.stringify([entryTitle(entry), entry.notes, entry.refusal?.message]);
  return groupsOf(
    imports.flatMap(({ entries }) => entries),
    printed,
  ).map(([first]) => first);
}

/**
 * Takes the most common version of each CustomResourceDefinition, and notes the others. A project has one for all its
 * clusters.
 */
function chooseDefinitions(translations: readonly Translation[]): {
  chosen: readonly Manifest[];
  notes: readonly string[];
} {
  const copies = translations.flatMap(({ source: { cluster, saved }, entries }) => {
    const policies = entries.flatMap((entry) => entry.policies);
    return definitionsFor(policies, saved).map((manifest) => ({ cluster, manifest }));
  });
  const chosen: Manifest[] = [];
  const notes: string[] = [];

  for (const [name, namesakes] of groupBy(copies, ({ manifest }) => manifest.name)) {
    const versions = groupsOf(namesakes, ({ manifest }) => canonicalJson(listAt(manifest.object, 'spec', 'versions')));
    const [usual = namesakes, ...others] = versions.toSorted((first, second) => second.length - first.length);
    chosen.push(usual[0].manifest);

    const differing = others.flat().map(({ cluster }) => cluster);
    if (differing.length > 0)
      notes.push(`The definition ${name} is that of ${usual[0].cluster}. It differs in ${differing.join(', ')}`);
  }
  return { chosen, notes };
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

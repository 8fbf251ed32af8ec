/**
 * Runs `postern import --all`. It imports each cluster by itself, merges the results into one set of policies
 * (merge-clusters.ts), and prints one report. Each cluster's originals and steps get files of their own.
 */

import { join } from 'node:path';
import { inClusters } from '#authoring/check';
import { type Io, oneLine, someOf, table } from '#authoring/output';
import type { Manifest } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import type { Labels } from '#engine/kubernetes';
import { groupBy, groupsOf, listAt } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';
import { readWholeCluster } from '../cluster.ts';
import type { Entry } from '../entry.ts';
import { coverageGaps } from '../gatekeeper/coverage.ts';
import { imageTimeoutOf } from '../kyverno/images/image-timeout.ts';
import { type Settings, settingsAmong } from '../kyverno/settings.ts';
import { handOverFiles, handOverText } from '../originals/hand-over.ts';
import { ENGINES } from '../originals/original.ts';
import type { WebhookLimits } from '../originals/unsent.ts';
import { type ImportPlan, planImport } from '../plan-import.ts';
import {
  conclusion,
  entryTitle,
  printCounts,
  printGaps,
  printNativeAdvice,
  printNotes,
  printSettings,
  printTimeout,
} from '../report.ts';
import type { ImportOptions } from '../run-import.ts';
import { definitionsFor } from '../verify.ts';
import { policyFiles, writeFiles } from '../write.ts';
import { clusterSelectors } from './cluster-selectors.ts';
import { clustersText, differencesText } from './differences.ts';
import { mergeClusters } from './merge-clusters.ts';

export interface FleetImportOptions extends Pick<ImportOptions, 'warn' | 'keepTimeout'> {
  readonly out: string;
  /** The clusters to import, by name. */
  readonly clusters: ReadonlyMap<string, { readonly context: string; readonly limits: WebhookLimits }>;
  /** The labels of all clusters of the project, by name. */
  readonly declared: ReadonlyMap<string, Labels>;
  /** Gives a cluster of the project a label whose value is its name. */
  addLabel(cluster: string, key: string): Promise<void>;
}

interface ClusterImport extends ImportPlan {
  readonly cluster: string;
  readonly context: string;
  /** The CustomResourceDefinitions that its policies need. */
  readonly definitions: readonly Manifest[];
  /** Absent without Kyverno. */
  readonly settings: Settings | undefined;
}

const STEPS_FOLDER = 'steps';

/**
 * Runs the import. Resolves to whether everything was taken over. Throws `InputError`, before it writes, if a cluster
 * cannot be read.
 */
export async function runFleetImport(options: FleetImportOptions, io: Io): Promise<boolean> {
  const { out, declared, addLabel, keepTimeout } = options;
  const imports = await importEach(options, io);
  const names = imports.map(({ cluster }) => cluster);
  const entries = distinctEntries(imports);
  if (entries.length === 0) throw new InputError('found no policy of Kyverno or Gatekeeper, and no native one');

  // Merge and write.
  const selectors = clusterSelectors(declared);
  const merged = mergeClusters(
    imports.map(({ cluster, entries }) => ({ cluster, policies: entries.flatMap(({ policies }) => policies) })),
    selectors.of,
  );
  const policies = merged.flat().map(({ value }) => value);
  const definitions = chooseDefinitions(imports);
  const files = [
    ...policyFiles(policies, definitions.chosen),
    ...imports.flatMap((imported) => [...clusterFiles(imported, out)]),
  ];
  await writeFiles(out, new Map(files), io);

  const labelled = selectors.unlabelled();
  for (const cluster of labelled) await addLabel(cluster, selectors.ownKey);
  if (labelled.length > 0)
    io.out(`added the label \`${selectors.ownKey}\` to ${someOf(labelled, 'clusters')}, for bindings to select them\n`);

  // Report.
  const settings = imports.flatMap((imported) => imported.settings ?? []);
  for (const [first] of groupsOf(settings, ({ origin, untranslated }) => `${origin} ${untranslated}`))
    printSettings(first, io);
  const allEntries = imports.flatMap((imported) => imported.entries);
  const seconds = imageTimeoutOf(allEntries);
  if (seconds !== undefined) printTimeout(seconds, await keepTimeout(out, seconds), io);
  printGaps(coverageGaps(allEntries), io);
  printNotes(entries, false, io);
  io.err(differencesText(merged, names));
  for (const note of definitions.notes) io.err(`${oneLine(note)}\n`);
  io.err(stepCounts(imports, out));

  const leftOut = entries.filter(({ refusal }) => refusal).length;
  printCounts(policies.length, leftOut, io);
  printConclusions(imports, io);
  printNativeAdvice(allEntries, io);
  return leftOut === 0;
}

/** Reads and translates each cluster. Throws `InputError` if any fails. */
async function importEach({ clusters, warn }: FleetImportOptions, io: Io): Promise<readonly ClusterImport[]> {
  const importCluster = async (cluster: string, clusterIo: Io): Promise<ClusterImport> => {
    // INVARIANT: `inClusters` gets the keys of `clusters`.
    const { context, limits } = clusters.get(cluster) as { context: string; limits: WebhookLimits };
    clusterIo.progress('reading the policies');
    const manifests = await readWholeCluster(clusterIo, context);
    const plan = planImport(manifests, { isCluster: true, warn, limits, now: io.now() });

    const policies = plan.entries.flatMap((entry) => entry.policies);
    const hasKyverno = plan.steps.some(({ original }) => original.engine === 'Kyverno');
    const settings = hasKyverno ? settingsAmong(manifests) : undefined;
    return { ...plan, cluster, context, settings, definitions: definitionsFor(policies, manifests) };
  };

  const outcomes = await inClusters([...clusters.keys()], importCluster, io);
  const failures = outcomes.flatMap((outcome) =>
    'failure' in outcome ? `${outcome.cluster}: ${outcome.failure}` : [],
  );
  if (failures.length > 0)
    throw new InputError(
      `nothing was written, because a cluster that cannot be read would get no policy. Leave it out with --selector, or fix this: ${failures.join('; ')}`,
    );
  return outcomes.flatMap((outcome) => ('found' in outcome ? outcome.found : []));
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
function chooseDefinitions(imports: readonly ClusterImport[]): {
  chosen: readonly Manifest[];
  notes: readonly string[];
} {
  const copies = imports.flatMap(({ cluster, definitions }) => definitions.map((manifest) => ({ cluster, manifest })));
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
function clusterFiles(imported: ClusterImport, out: string): ReadonlyMap<string, string> {
  if (imported.steps.length === 0) return new Map();
  return new Map([
    ...handOverFiles(imported),
    [join(STEPS_FOLDER, `${imported.cluster}.txt`), handOverText(imported, out)],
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
    for (const [text, group] of groupBy(imports, ({ entries }) => conclusion(engine, entries))) {
      const clusters = group.map(({ cluster }) => cluster);
      if (text !== '') io.err(`in ${clustersText(clusters, all)}: ${text}`);
    }
  }
}

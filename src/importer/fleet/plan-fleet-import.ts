/**
 * Plans `postern import --all`, and writes nothing. It translates each cluster by itself, and merges the results into
 * one set of policies (merge-clusters.ts).
 */

import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { paramChoicesIn } from '../folder/folder-state.ts';
import { readEarlierFiles } from '../folder/import-folder.ts';
import { documentsAfter, type FolderPlan, planFolder } from '../folder/plan-folder.ts';
import type { ImportSource } from '../folder/source.ts';
import { asWritten } from '../folder/update-report.ts';
import type { OriginalStep } from '../originals/steps.ts';
import { type ImportTranslation, stepPlanner, translateSource } from '../plan-import.ts';
import type { ImportOptions } from '../run-import.ts';
import { type FleetLayout, layOutFleet } from './fleet-layout.ts';
import { type FleetInput, type FleetSources, readFleetSources } from './fleet-sources.ts';

export interface FleetImportOptions extends FleetInput, Pick<ImportOptions, 'warn' | 'keepTimeout' | 'projectFiles'> {
  /** Gives a cluster of the project a label whose value is its name. */
  addLabel(cluster: string, key: string): Promise<void>;
}

export interface ClusterImport extends ImportTranslation {
  readonly cluster: string;
  readonly steps: readonly OriginalStep[];
}

export interface FleetImport extends FleetSources {
  readonly layout: FleetLayout;
  /** The files of the merged policies. */
  readonly plan: FolderPlan;
  readonly imports: readonly ClusterImport[];
}

/** Throws `InputError` if a cluster cannot be read, or if there is no policy. */
export async function planFleetImport(options: FleetImportOptions, io: Io): Promise<FleetImport> {
  const { folder, warn, params, projectFiles = [] } = options;
  const state = await readEarlierFiles(folder);
  const choices = paramChoicesIn(state, params);
  const { sources, scope } = await readFleetSources(options, state, io);

  const translator = (isTrial: boolean) => (source: ImportSource) =>
    translateSource(source, isTrial, io.now(), choices);
  const layout = layOutFleet(sources, scope, translator(warn), options);
  if (layout.translations.every(({ entries }) => entries.length === 0))
    throw new InputError('found no policy of Kyverno or Gatekeeper, and no native one');

  const plan = await planFolder(folder, layout, layout.translations, projectFiles, (earlier, wasTrial) =>
    // Without the clusters' settings, nothing shows which versions they had.
    folder.record.isWhole ? layOutFleet(earlier, folder.record.selector, translator(wasTrial), options) : layout,
  );
  return { sources, scope, layout, plan, imports: withSteps(layout, plan, options, io.now()) };
}

/** Chooses what to do with each cluster's originals, for the labels that the clusters are about to get. */
function withSteps(
  { translations, labels, selectors }: FleetLayout,
  plan: FolderPlan,
  { declared, params }: FleetImportOptions,
  now: number,
): readonly ClusterImport[] {
  const stepsOf = stepPlanner(documentsAfter(plan, params), now);

  return translations.map((translation) => {
    const { cluster } = translation.source;
    const target = {
      ...declared.get(cluster)?.target,
      labels: { ...labels.get(cluster), [selectors.ownKey]: cluster },
    };
    return { ...asWritten(translation, plan), cluster, steps: stepsOf(translation, [target]) };
  });
}

/**
 * Runs `postern import` for some files or one cluster: it reads, translates, writes and reports. fleet/ does the same
 * for several clusters.
 */

import { type ManifestFile, readManifests } from '#authoring/files';
import { type Io, printDiagnostics, spanToFilePosition } from '#authoring/output';
import { loadManifests, type Manifest } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { groupsOf, stringifyJson } from '#engine/values';
import { isKyvernos, readClusterOriginals, withConfigMaps } from './cluster.ts';
import { addReading } from './folder/add-reading.ts';
import { type FolderState, paramChoicesIn } from './folder/folder-state.ts';
import { earlierImport, type ImportFolder, readEarlierFiles, requireCompleteImport } from './folder/import-folder.ts';
import { placementsOf } from './folder/placements.ts';
import { documentsAfter, type PolicyFiles, planFolder } from './folder/plan-folder.ts';
import { saveImport } from './folder/save-import.ts';
import { firstImportSource, type ImportSource } from './folder/source.ts';
import { asWritten } from './folder/update-report.ts';
import { coverageGaps } from './gatekeeper/coverage.ts';
import { imageTimeoutOf } from './kyverno/images/image-timeout.ts';
import { settingsAmong } from './kyverno/settings.ts';
import { policyDocumentsOf } from './native.ts';
import { handOverFiles, handOverText } from './originals/hand-over.ts';
import { type ImportTranslation, stepPlanner, type TargetCluster, translateSource } from './plan-import.ts';
import {
  printGaps,
  printNotes,
  printPastTrial,
  printRemoved,
  printSettings,
  printSummary,
  printTimeout,
  printUnrendered,
} from './report.ts';
import { withLostDocument } from './source-faults.ts';
import type { ImportedCase } from './suites/cases.ts';
import { convertSuites, isSuite } from './suites/convert.ts';
import { unrenderedPackages } from './unrendered.ts';
import { formatImportedYaml, formatImportFiles } from './write.ts';

export interface ImportOptions {
  readonly paths: readonly string[];
  /** A context of the kubeconfig. With `paths`, only its CustomResourceDefinitions and Kyverno's settings are read. */
  readonly context: string | undefined;
  /** Where the policies go. Without a folder, they go to standard output. */
  readonly folder: ImportFolder | undefined;
  /** Makes a trial beside the old engine: bindings warn instead of denying, and mutating policies are not written. */
  readonly warn: boolean;
  /** The clusters that will run the policies, as far as they are known. */
  readonly targets: readonly TargetCluster[];
  /** The ConfigMaps among the project's policies, which an imported policy may have as its params. */
  readonly params: readonly Manifest[];
  /** The files of the project's policies, to which an imported policy may have been moved. */
  readonly projectFiles?: readonly ManifestFile[];
  /**
   * Sets `timeoutSeconds` in the project of `out`, unless it has one. Resolves to the project's value; `undefined`
   * without a project.
   */
  keepTimeout(out: string, seconds: number): Promise<unknown>;
}

/** Runs an import. Resolves to whether everything was taken over. Throws `InputError`. */
export async function runImport(options: ImportOptions, io: Io): Promise<boolean> {
  const { paths, folder, warn, targets, params, projectFiles = [], keepTimeout } = options;
  const out = folder?.path;

  // Read the files, and report their faults.
  const { documents, ...loaded } = loadManifests(paths.length === 0 ? [] : await readManifests(paths, io));
  const diagnostics = loaded.diagnostics.map(withLostDocument);
  // A test suite gets no warnings. Its `violations: no` would cause one, but nobody gives a suite to kubectl.
  const suites = new Set(documents.filter(isSuite).map((suite) => spanToFilePosition(suite.span([])).file));
  printDiagnostics(
    diagnostics.filter(
      ({ severity, span }) => severity === 'error' || !span || !suites.has(spanToFilePosition(span).file),
    ),
    io,
  );
  const unrendered = await unrenderedPackages(paths);
  printUnrendered(unrendered, io);
  const unread = diagnostics.filter(({ severity }) => severity === 'error').length + unrendered.length;

  // An exception in a file that cannot be read would count as removed.
  if (folder?.isUpdate && unread > 0) throw new InputError('nothing was written, because not all files could be read');

  // Translate. Tests are converted only if there is a folder to write them to.
  const state = await readEarlierFiles(folder);
  const choices = paramChoicesIn(state, params);
  const source = await readSource(options, documents, state, io);
  const { saved: manifests, isCluster } = source;
  const translation = translateSource(source, warn, io.now(), choices);
  const { entries } = translation;
  if (entries.length === 0) throw new InputError('found no policy of Kyverno or Gatekeeper, and no native one');
  const { cases, remarks } = await convertSuites(out === undefined ? [] : documents, manifests, entries, io);

  const plan = await planFolder(folder, layOut(translation, cases), [translation], projectFiles, (saved, wasTrial) =>
    layOut(translateSource(saved[0] ?? source, wasTrial, io.now(), choices)),
  );
  const steps = stepPlanner(documentsAfter(plan, params), io.now())(translation, targets);

  // Write. Policies can share a param or an attestor, which standard output gets once.
  const policies = entries.flatMap((entry) => entry.policies);
  const written = groupsOf(policies.flatMap(policyDocumentsOf), stringifyJson).map(([first]) => first);
  if (folder)
    await saveImport(
      folder,
      { ...plan, files: new Map([...plan.files, ...handOverFiles({ steps, source })]) },
      [translation],
      folder.record,
      io,
    );
  else io.out(formatImportedYaml(written, policies));

  // Report.
  const reported = asWritten(translation, plan);
  if (manifests.some(isKyvernos)) printSettings(settingsAmong(manifests), io);
  const seconds = imageTimeoutOf(entries);
  if (seconds !== undefined) printTimeout(seconds, out === undefined ? undefined : await keepTimeout(out, seconds), io);
  printGaps(coverageGaps(entries), io);
  printNotes([...reported.entries, ...remarks], isCluster, io);
  printRemoved([reported], io);
  if (warn) printPastTrial([reported], io);
  io.err(handOverText({ steps, source }, out));
  printSummary([...reported.entries, ...remarks], unread, isCluster ? steps : [], io);
  return unread === 0 && entries.every(({ refusal }) => !refusal);
}

/** Adds to the `documents` of the files what the cluster has, and with `--update` what the folder has saved. */
async function readSource(
  { paths, context, folder, params, targets }: ImportOptions,
  documents: readonly Manifest[],
  state: FolderState | undefined,
  io: Io,
): Promise<ImportSource> {
  const isCluster = paths.length === 0;
  const { sources } = earlierImport(folder);
  const [earlier] = sources;
  if (sources.some(({ cluster }) => cluster !== ''))
    throw new InputError(`\`${folder?.path}\` has the import of several clusters: give --all or --selector`);

  if (isCluster && context === undefined) {
    if (folder?.isUpdate) requireCompleteImport(folder, 'their files, --context or --all');
    if (!earlier) throw new InputError('no file or folder is given, and no --context');
    return earlier;
  }
  // What one cluster lacks of another's exceptions would count as removed.
  if (isCluster && earlier?.isCluster && earlier.context !== context)
    throw new InputError(
      `\`${folder?.path}\` has the import of ${earlier.context}: to add a cluster, declare both and give --all`,
    );

  const read = [...documents, ...(context === undefined ? [] : await readClusterOriginals(io, context, isCluster))];
  const known = { saved: earlier?.saved ?? [], copies: params.map(({ object }) => object) };
  const all = context === undefined ? read : await withConfigMaps(io, context, read, known);
  return addReading(earlier, firstImportSource({ cluster: '', context, isCluster }, all), state, targets);
}

function layOut({ entries, source }: ImportTranslation, cases: readonly ImportedCase[] = []): PolicyFiles {
  const versions = entries.flatMap(({ policies }) => policies.map((value) => ({ value })));
  return { files: formatImportFiles(entries, cases, source.saved), placements: placementsOf(versions) };
}

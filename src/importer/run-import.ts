/**
 * Runs `postern import` for some files or one cluster: it reads, translates, writes and reports. fleet/ does the same
 * for several clusters.
 */

import { readManifests } from '#authoring/files';
import { type Io, placeOf, printDiagnostics } from '#authoring/output';
import { kubectlClient } from '#cluster-client';
import { loadManifests } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { groupsOf, stringifyJson } from '#engine/values';
import { readCluster, readSettings } from './cluster.ts';
import { coverageGaps } from './gatekeeper/coverage.ts';
import { imageTimeoutOf } from './kyverno/images/image-timeout.ts';
import { isSettings, settingsAmong } from './kyverno/settings.ts';
import { documentsIn } from './native.ts';
import { handOverFiles, handOverText } from './originals/hand-over.ts';
import type { WebhookLimits } from './originals/unsent.ts';
import { planImport } from './plan-import.ts';
import { printGaps, printNotes, printSettings, printSummary, printTimeout, printUnrendered } from './report.ts';
import { withLostDocument } from './source-faults.ts';
import { convertSuites, isSuite } from './suites/convert.ts';
import { unrenderedPackages } from './unrendered.ts';
import { filesOf, writeFiles, yamlOf } from './write.ts';

export interface ImportOptions {
  readonly paths: readonly string[];
  /** A context of the kubeconfig. With `paths`, only its CustomResourceDefinitions and Kyverno's settings are read. */
  readonly context: string | undefined;
  /** Without a folder, the policies go to standard output. */
  readonly out: string | undefined;
  /** For a trial beside the old engine: bindings warn instead of denying, and mutating policies are not written. */
  readonly warn: boolean;
  /** Those of the clusters that will run the policies, as far as they are known. */
  readonly limits: WebhookLimits;
  /**
   * Sets `timeoutSeconds` in the project of `out`, unless it has one. Resolves to the project's value; `undefined`
   * without a project.
   */
  keepTimeout(out: string, seconds: number): Promise<unknown>;
}

/** Runs an import. Resolves to whether everything was taken over. Throws `InputError`. */
export async function runImport(options: ImportOptions, io: Io): Promise<boolean> {
  const { paths, context, out, warn, limits, keepTimeout } = options;
  const isCluster = paths.length === 0;
  if (isCluster && context === undefined) throw new InputError('no file or folder is given, and no --context');

  // Read the files, and report their faults.
  const { documents, ...loaded } = loadManifests(isCluster ? [] : await readManifests(paths, io));
  const diagnostics = loaded.diagnostics.map(withLostDocument);
  // A test suite gets no warnings. Its `violations: no` would cause one, but nobody gives a suite to kubectl.
  const suites = new Set(documents.filter(isSuite).map((suite) => placeOf(suite.span([])).file));
  printDiagnostics(
    diagnostics.filter(({ severity, span }) => severity === 'error' || !span || !suites.has(placeOf(span).file)),
    io,
  );
  const unrendered = await unrenderedPackages(paths);
  printUnrendered(unrendered, io);
  const unread = diagnostics.filter(({ severity }) => severity === 'error').length + unrendered.length;

  // Add what the cluster has.
  const manifests = [...documents, ...(context === undefined ? [] : await readCluster(io, context, isCluster))];
  const hasKyverno = manifests.some(({ apiVersion }) => apiVersion.includes('kyverno.io/'));
  if (context !== undefined && hasKyverno && !documents.some(isSettings))
    manifests.push(...(await readSettings(kubectlClient(io, context), context)));

  // Translate. Tests are converted only if there is a folder to write them to.
  const { entries, steps } = planImport(manifests, { isCluster, warn, limits, now: io.now() });
  if (entries.length === 0) throw new InputError('found no policy of Kyverno or Gatekeeper, and no native one');
  const { cases, remarks } = await convertSuites(out === undefined ? [] : documents, manifests, entries, io);

  // Write. Policies can share a param or an attestor, which standard output gets once.
  const policies = entries.flatMap((entry) => entry.policies);
  const written = groupsOf(policies.flatMap(documentsIn), stringifyJson).map(([first]) => first);
  if (out === undefined) io.out(yamlOf(written, policies));
  else
    await writeFiles(out, new Map([...filesOf(entries, cases, manifests), ...handOverFiles({ steps, context })]), io);

  // Report.
  if (hasKyverno) printSettings(settingsAmong(manifests), io);
  const seconds = imageTimeoutOf(entries);
  if (seconds !== undefined) printTimeout(seconds, out === undefined ? undefined : await keepTimeout(out, seconds), io);
  printGaps(coverageGaps(entries), io);
  printNotes([...entries, ...remarks], isCluster, io);
  io.err(handOverText({ steps, context }, out));
  printSummary([...entries, ...remarks], unread, isCluster, io);
  return unread === 0 && entries.every(({ refusal }) => !refusal);
}

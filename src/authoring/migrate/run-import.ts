/** One import: read, translate, write, report. */

import { readManifests } from '#authoring/files';
import { type Io, printDiagnostics } from '#authoring/output';
import { loadManifests } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { groupsOf, type JsonObject, stringifyJson, valueAt } from '#engine/values';
import { readCluster, readSettings } from './cluster.ts';
import type { Entry } from './entry.ts';
import { imageTimeoutOf } from './kyverno/image-timeout.ts';
import { isSettings, settingsAmong } from './kyverno/settings.ts';
import { documentsIn, isMutatingPolicy } from './native.ts';
import { printReport, printSettings, printTimeout } from './report.ts';
import { convertSuites } from './suites/convert.ts';
import { translate } from './translate.ts';
import { filesOf, withActions, writeFiles, yamlOf } from './write.ts';

export interface ImportOptions {
  readonly paths: readonly string[];
  /** A context of the kubeconfig. With `paths`, only its CustomResourceDefinitions and Kyverno's settings are read. */
  readonly context: string | undefined;
  /** Without a folder, the policies go to standard output. */
  readonly out: string | undefined;
  /** For a trial beside the old engine: bindings warn instead of denying, and mutating policies are not written. */
  readonly warn: boolean;
  /** Sets `timeoutSeconds` in the project of `out`, unless it has one. Resolves to the project's value; `undefined` without a project. */
  keepTimeout(out: string, seconds: number): Promise<unknown>;
}

/** Resolves to whether everything was taken over. Throws `InputError`. */
export async function runImport({ paths, context, out, warn, keepTimeout }: ImportOptions, io: Io): Promise<boolean> {
  const isCluster = paths.length === 0;
  if (isCluster && context === undefined) throw new InputError('no file or folder is given, and no --context');
  const { documents, diagnostics } = loadManifests(isCluster ? [] : await readManifests(paths, io));
  printDiagnostics(diagnostics, io);
  const unread = diagnostics.filter(({ severity }) => severity === 'error').length;
  const manifests = [...documents, ...(context === undefined ? [] : await readCluster(io, context, isCluster))];
  const hasKyverno = manifests.some(({ apiVersion }) => apiVersion.includes('kyverno.io/'));
  if (context !== undefined && hasKyverno && !documents.some(isSettings))
    manifests.push(...(await readSettings(io, context)));
  const entries = translate(manifests, isCluster).map((entry) => (warn ? forTrial(entry) : entry));
  if (entries.length === 0) throw new InputError('found no policy of Kyverno or Gatekeeper, and no native one');
  const { cases, remarks } = await convertSuites(out === undefined ? [] : documents, entries, io);
  const written = entries.flatMap(({ policies }) => policies).flatMap(documentsIn);
  if (out === undefined) io.out(yamlOf(groupsOf(written, stringifyJson).map(([first]) => first)));
  else await writeFiles(out, filesOf(entries, cases, manifests), io);
  if (hasKyverno) printSettings(settingsAmong(manifests), io);
  const seconds = imageTimeoutOf(entries);
  if (seconds !== undefined) printTimeout(seconds, out === undefined ? undefined : await keepTimeout(out, seconds), io);
  printReport([...entries, ...remarks], unread, isCluster, io);
  return unread === 0 && entries.every(({ refusal }) => !refusal);
}

function forTrial(entry: Entry): Entry {
  if (entry.policies.some(isMutatingPolicy)) {
    const policies = entry.policies.filter((one) => !isMutatingPolicy(one));
    const note = 'not written with --warn: a mutation cannot warn, and would be applied twice';
    const notes = policies.length === 0 ? [note] : [...entry.notes, `its mutating policy is ${note}`];
    return forTrial({ ...entry, policies, notes });
  }
  const warning = (binding: JsonObject): JsonObject =>
    String(valueAt(binding, 'spec', 'validationActions')).includes('Deny')
      ? withActions(binding, ['Warn', 'Audit'])
      : binding;
  return { ...entry, policies: entry.policies.map((one) => ({ ...one, bindings: one.bindings.map(warning) })) };
}

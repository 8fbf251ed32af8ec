/** Finds the test files of both engines among the input, and converts their cases. */

import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { readManifests } from '#authoring/files';
import { type Io, printDiagnostics, spanToFilePosition } from '#authoring/output';
import { loadManifests, type Manifest } from '#compiler/manifest';
import { fieldText } from '#engine/kubernetes';
import { groupKind, type ImportEntry } from '../entry.ts';
import { Input, type NoteDifference, Unsupported } from '../input.ts';
import { unique } from '../kinds.ts';
import { settingsAmong } from '../kyverno/settings.ts';
import { fileReader, type ImportedCase } from './cases.ts';
import { gatorCases } from './gator-suite.ts';
import { kyvernoCases } from './kyverno-test.ts';
import { type TrialRun, trialRunFor } from './trial-run.ts';

const CONVERTERS = new Map([
  ['cli.kyverno.io/Test', kyvernoCases],
  ['test.gatekeeper.sh/Suite', gatorCases],
]);

export interface Converted {
  readonly cases: readonly ImportedCase[];
  /** An entry for each test file, whose notes say what was not converted. */
  readonly remarks: readonly ImportEntry[];
}

export function isSuite(manifest: Manifest): boolean {
  return CONVERTERS.has(groupKind(new Input(manifest)));
}

/**
 * Kyverno's repositories keep a policy's test here. A folder is read without its hidden files, so this one is looked
 * for.
 */
const HIDDEN_TEST = '.kyverno-test/kyverno-test.yaml';

function fileOf(manifest: Manifest): string {
  return spanToFilePosition(manifest.span([])).file;
}

/** Loads the `HIDDEN_TEST` beside each file of Kyverno, unless it is among the documents already. */
async function hiddenSuites(documents: readonly Manifest[], io: Io): Promise<readonly Manifest[]> {
  const given = new Set(documents.map((document) => resolve(fileOf(document))));
  const files = documents
    .filter(({ apiVersion }) => apiVersion.includes('kyverno.io/'))
    .map((document) => join(dirname(fileOf(document)), HIDDEN_TEST));
  const found = unique(files).filter((file) => !given.has(resolve(file)) && existsSync(file));
  const { documents: suites, diagnostics } = loadManifests(found.length > 0 ? await readManifests(found, io) : []);
  printDiagnostics(diagnostics, io);
  return suites;
}

/**
 * Converts each test file, and tries each case once (trial-run.ts). A file that is refused only gets a note.
 * `documents` are those of the given files, and `manifests` has those of the cluster too.
 */
export async function convertSuites(
  documents: readonly Manifest[],
  manifests: readonly Manifest[],
  entries: readonly ImportEntry[],
  io: Io,
): Promise<Converted> {
  const cases: ImportedCase[] = [];
  const remarks: ImportEntry[] = [];
  const exceptions = manifests.filter(({ kind }) => kind === 'PolicyException').map((manifest) => new Input(manifest));
  const settings = settingsAmong(manifests);
  const trialRuns = new Map<ImportEntry, TrialRun>();

  for (const source of [...documents, ...(await hiddenSuites(documents, io))].map((manifest) => new Input(manifest))) {
    const convert = CONVERTERS.get(groupKind(source));
    if (!convert) continue;

    const notes: string[] = [];
    try {
      const note: NoteDifference = (text) => notes.push(text);
      const read = fileReader(fileOf(source.manifest), io);
      for (const testCase of await convert(source, { entries, exceptions, settings, read, note })) {
        if (testCase.entry.policies.some(({ attestors }) => attestors.length > 0)) {
          note('its cases of image signatures are not converted: they call registries, and `postern test` does not');
          continue;
        }

        const run = trialRuns.get(testCase.entry) ?? trialRunFor(testCase.entry, entries, manifests);
        trialRuns.set(testCase.entry, run);
        const checked = await run(testCase, note);
        if (checked) cases.push(checked);
      }
    } catch (error) {
      if (!(error instanceof Unsupported)) throw error;
      notes.push(`it is not converted: ${error.message} (${fieldText(error.input?.path ?? [])})`);
    }

    remarks.push({ source, policies: [], notes: unique(notes) });
  }

  return { cases, remarks };
}

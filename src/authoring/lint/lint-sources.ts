/** Finds the mistakes in manifests, and corrects those that have one right form. */

import { loadPolicyFiles, type ManifestFile, writeWhole } from '#authoring/files';
import type { ViewRequest } from '#authoring/simulate';
import { compilePolicies } from '#compiler/compile';
import type { Diagnostic, Source } from '#engine/diagnostics';
import { planFixes } from './fixes/plan-fixes.ts';
import { RULES } from './rules.ts';
import type { FilteringCluster } from './unfiltered.ts';

/** One correction can show the next mistake. */
const MOST_ROUNDS = 10;

/** Corrects the files, and returns them as they are then. */
export async function correct(
  read: readonly Source[],
  check: (sources: readonly Source[]) => Linted,
): Promise<{ readonly sources: readonly Source[]; readonly corrected: number }> {
  let sources = read;
  let corrected = 0;
  for (let round = 0; round < MOST_ROUNDS; round++) {
    const { files, count } = planFixes(check(sources).found);
    if (count === 0) break;
    corrected += count;
    for (const [name, text] of files) await writeWhole(name, text);
    sources = sources.map((source) => ({ ...source, text: files.get(source.name) ?? source.text }));
  }
  return { sources, corrected };
}

/** Takes the fix from each diagnostic that `correct` would leave as it is. */
export function dropRefusedFixes(found: readonly Diagnostic[]): readonly Diagnostic[] {
  const { refused } = planFixes(found);
  const dropFix = ({ fix: _, ...rest }: Diagnostic): Diagnostic => rest;
  return found.map((diagnostic) => (refused.has(diagnostic) ? dropFix(diagnostic) : diagnostic));
}

export interface Linted {
  readonly found: readonly Diagnostic[];
  /** The number of objects. */
  readonly objects: number;
}

/** Parses and compiles the files, and applies all `RULES`. `filtering` are the clusters for which a prefilter is wanted. */
export function lintAll(
  sources: readonly ManifestFile[],
  kubernetes: string | undefined,
  {
    declared,
    now = 0,
    filtering = [],
  }: Partial<ViewRequest> & { readonly filtering?: readonly FilteringCluster[] } = {},
): Linted {
  const { documents, diagnostics } = loadPolicyFiles(sources);
  const webhooks = documents.filter(({ kind }) => kind.endsWith('WebhookConfiguration'));
  const others = documents.filter((document) => !webhooks.includes(document));
  const { compiled, diagnostics: ofCompiler } = compilePolicies(others, kubernetes === undefined ? {} : { kubernetes });

  const input = { documents: others, webhooks, compiled, ofCompiler, declared, filtering, now };
  const found = [...diagnostics, ...RULES.flatMap((rule) => rule(input))];
  return { found, objects: documents.length };
}

/**
 * Reports the templates of a Helm chart that call `lookup`. Without a cluster it finds nothing, so the chart can deploy
 * objects that its rendered output lacks, and that `check` never sees.
 */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { filesAt, openText } from '#authoring/files';
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { type SkippedInput, skipped } from '../results.ts';
import { occursIn } from './documents.ts';

/** Matches a call, as in `{{ lookup "v1" …`, `(lookup $version …` or `if lookup .Api …`, but not the word in prose. */
const CALLS_LOOKUP = /(?:\{\{-?|[(=]|\b(?:if|with|range))\s*lookup\s+["`$.(]/;

const REASON =
  '`lookup` finds nothing without a cluster, so what the chart renders only if it finds an object was not checked: ' +
  'pipe `helm template --dry-run=server` into `postern check -`';

/**
 * Returns a skip for each of the chart's own templates that calls `lookup`. The skips are harmless, because most such
 * calls only keep a password. `chart` is the path of Chart.yaml.
 */
export async function chartLookups(chart: string, io: Io): Promise<readonly SkippedInput[]> {
  const templates = join(dirname(chart), 'templates');
  if (!existsSync(templates)) return [];

  const skips: SkippedInput[] = [];
  try {
    for (const file of await filesAt(templates, { names: /./, ignores: () => false })) {
      if (occursIn(await openText(file, io), CALLS_LOOKUP)) skips.push(skipped('harmless', REASON, { file, line: 1 }));
    }
  } catch (error) {
    // Helm has rendered the chart, so it does not need a file that cannot be read.
    if (!(error instanceof InputError)) throw error;
  }
  return skips;
}

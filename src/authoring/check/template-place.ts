/** Where an object of a rendered chart is written. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { FileLine } from './results.ts';

/** Helm puts this before each document. The path begins with the chart's name, which need not be that of its folder. */
const SOURCE = /^# Source: [^/\n]+\/(.+?)\r?$/m;

/**
 * The template of a document that `helm template` printed, at the first line that names the object's kind. `undefined` if no such file
 * exists, as for a dependency that is an archive. `chart` is the path of Chart.yaml.
 */
export function templatePlace(chart: string, document: string, kind: string): FileLine | undefined {
  const [, path] = SOURCE.exec(document) ?? [];
  if (path === undefined || path.split('/').includes('..')) return undefined;

  const file = join(dirname(chart), path);
  try {
    const lines = readFileSync(file, 'utf8').split('\n');
    const index = lines.findIndex((line) => /^kind: *["']?(\w+)/.exec(line)?.[1] === kind);
    return { file, line: Math.max(index, 0) + 1 };
  } catch {
    return undefined;
  }
}

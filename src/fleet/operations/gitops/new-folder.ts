/**
 * Warns of a mistyped `--out`. That writes a second tree beside the one that Flux or Argo CD applies, so the clusters
 * never get the change.
 */

import { resolve } from 'node:path';
import type { Diagnostic } from '#engine/diagnostics';
import { deliveryTo, type Project } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { lastDeliveryOf } from '../documents/connection.ts';
import { syncCommand } from '../hints.ts';
import type { Exported } from './folder.ts';

/** Warns if a cluster has no files in `out`, although it had files elsewhere or postern.yaml names another folder. */
export function newFolderWarnings(
  project: Project,
  name: string,
  before: Cluster | undefined,
  out: string,
  last: Exported,
): readonly Diagnostic[] {
  if (last.chart || last.webhooks.length > 0) return [];
  const warning = (message: string, help: string): readonly Diagnostic[] => [
    { severity: 'warning', code: 'new-folder', message: `the folder \`${out}\` is new${message}`, help },
  ];
  const instead = (other: string): string =>
    `if Flux or Argo CD applies \`${other}\`, delete the new files and run ${syncCommand(project, deliveryTo(other))}`;
  const isOther = (folder: string | undefined): folder is string =>
    folder !== undefined && resolve(folder) !== resolve(out);

  const recorded = lastDeliveryOf(project, name, before);
  const earlier = recorded.kind === 'export' ? recorded.folder : undefined;
  if (isOther(earlier)) return warning(`: the last sync wrote to \`${earlier}\``, instead(earlier));
  if (isOther(project.out)) return warning(`: postern.yaml has \`${project.out}\``, instead(project.out));
  // `connect` and older commands do not record a folder.
  if (earlier === undefined && before?.routings?.at(-1)?.exportedAt)
    return warning(': earlier manifests went to another place', 'check that Flux or Argo CD applies this folder');
  return [];
}

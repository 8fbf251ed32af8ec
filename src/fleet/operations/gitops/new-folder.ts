/**
 * Warns of a mistyped `--out`. That writes a second tree beside the one that Flux or Argo CD applies, so the clusters
 * never get the change.
 */

import { resolve } from 'node:path';
import type { Diagnostic } from '#engine/diagnostics';
import { deliveryTo, type Project } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { lastSyncOf } from '../documents/last-delivery.ts';
import { syncCommand } from '../hints.ts';
import type { Exported } from './folder.ts';

/**
 * Warns if a cluster has no files in `out`, although it had files elsewhere or postern.yaml names another folder.
 * `before` is the cluster's stored document, and `exported` is what its folder in `out` holds before this sync.
 */
export function newFolderWarnings(
  project: Project,
  name: string,
  before: Cluster | undefined,
  out: string,
  exported: Exported,
): readonly Diagnostic[] {
  if (exported.chart || exported.webhooks.length > 0) return [];

  const warning = (message: string, help: string): readonly Diagnostic[] => [
    { severity: 'warning', code: 'new-folder', message: `the folder \`${out}\` is new${message}`, help },
  ];
  const fixToUse = (other: string): string =>
    `if Flux or Argo CD applies \`${other}\`, delete the new files and run ${syncCommand(project, deliveryTo(other))}`;
  const differsFromOut = (folder: string | undefined): folder is string =>
    folder !== undefined && resolve(folder) !== resolve(out);

  const recorded = lastSyncOf(project, name, before);
  const earlier = recorded.kind === 'export' ? recorded.folder : undefined;
  if (differsFromOut(earlier)) return warning(`: the last sync wrote to \`${earlier}\``, fixToUse(earlier));
  if (differsFromOut(project.out)) return warning(`: postern.yaml has \`${project.out}\``, fixToUse(project.out));

  // `connect` records no folder, and neither does a document before store format 4.
  if (earlier === undefined && before?.routings?.at(-1)?.exportedAt)
    return warning(': earlier manifests went to another place', 'check that Flux or Argo CD applies this folder');
  return [];
}

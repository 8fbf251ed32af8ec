/** The files of an export that differ from what a cluster should have. */

import { join } from 'node:path';
import { referenceOf } from '#cluster-client';
import { type JsonObject, objectAt } from '#engine/values';
import type { FleetRouting } from '../bundles/routings.ts';
import type { Exported } from '../gitops/folder.ts';
import {
  CHART,
  type ExportFileName,
  FACTS,
  formatExportedYaml,
  KUSTOMIZATION,
  kustomizationText,
  NATIVE,
  TEMPLATE,
  templateText,
  tokenPlaceholder,
  WAITING,
  WEBHOOKS,
  withHeader,
} from '../gitops/folder.ts';
import { chartAnnotations } from '../gitops/recover.ts';
import { webhooksText } from '../gitops/webhooks-file.ts';
import { addEarlyExceptions } from '../installation/early-exceptions.ts';
import { configurationAsJson, isMutatingConfiguration, isVacated } from '../objects/installed.ts';
import { marked } from '../objects/objects.ts';
import { failingOpen } from '../objects/suspend.ts';
import type { ClusterRequest } from '../render/input.ts';
import { waitingText } from '../render/stages.ts';
import type { WantedState } from '../render/wanted.ts';
import type { ClusterTarget, PresentState } from './sides.ts';

export interface FileChange {
  /** Its name in the cluster's folder. */
  readonly file: string;
  /** The new text. Absent for a file that must go. */
  readonly text: string | undefined;
}

/**
 * Renders each file of a cluster's export, and returns those whose text differs. A file to delete has no text.
 * `keptNative` are native policies that must stay although they are no longer wanted.
 *
 * Each file needs the header by which postern recognises its files.
 */
export function fileChanges(
  target: ClusterTarget,
  { exported, routing, excepted }: Pick<PresentState, 'routing' | 'excepted'> & { readonly exported: Exported },
  keptNative: readonly JsonObject[] = [],
): readonly FileChange[] {
  const { request, facts, nativeCopies, document, waitsFor } = target;
  const webhooks = target.keepsWebhooks ? keptWebhooks(target, exported, routing, excepted) : newWebhooks(target);
  const resources = {
    [FACTS]: withHeader(facts.areDelivered ? formatExportedYaml(facts.objects.map(withoutSubstitution)) : ''),
    [WEBHOOKS]: webhooks,
    [NATIVE]: withHeader(
      formatExportedYaml([...nativeCopies.objects.map(marked).map(withoutSubstitution), ...keptNative]),
    ),
  };

  const annotations = chartAnnotations(request, document);
  // The workflow repeats `sync --refresh` while a cluster has this file, but that never syncs a suspended one.
  const needsRefresh = waitsFor.length > 0 && !target.staysSuspended;

  const texts: Record<ExportFileName, string | undefined> = {
    ...resources,
    [KUSTOMIZATION]: withHeader(kustomizationText()),
    [TEMPLATE]: withHeader(`${tokenGuard(target)}${templateText(webhooks)}`),
    [WAITING]: needsRefresh ? withHeader(`The next sync finishes a change. It ${waitingText(waitsFor)}.\n`) : undefined,
    [CHART]: withHeader(
      formatExportedYaml([{ apiVersion: 'v2', name: 'postern-cluster', version: '1.0.0', annotations }]),
    ),
  };
  return Object.entries(texts).flatMap(([file, text]) => (exported.files[file] === text ? [] : [{ file, text }]));
}

/**
 * Returns the text of webhooks.yaml when the last export's webhooks must stay. If the cluster should now fail open,
 * they are switched to that, because failing open needs neither facts nor a probe. They also let the `excepted`
 * objects pass, without which those facts would never arrive.
 */
export function keptWebhooks(
  { connection }: WantedState,
  exported: Exported,
  routing: FleetRouting | undefined,
  excepted: PresentState['excepted'] = [],
): string {
  const addsConditions = excepted.length > 0 && routing?.lacks !== 'conditions';
  const kept = addsConditions
    ? exported.webhooks.map((configuration) => addEarlyExceptions(configuration, excepted))
    : exported.webhooks;

  const opened = failingOpen(connection, kept, routing);
  if (opened.length > 0) return withHeader(formatExportedYaml(opened));
  return addsConditions
    ? withHeader(formatExportedYaml(kept.map(configurationAsJson)))
    : (exported.files[WEBHOOKS] ?? '');
}

/** The path of a `FileChange`. Only an export has any. */
export function exportedPath({ name, delivery }: ClusterRequest, file: string): string {
  if (delivery.kind !== 'export') throw new Error(`${name} has no files`);
  return join(delivery.folder, name, file);
}

/** Returns the text of webhooks.yaml for the rendered webhooks, with a placeholder for the token. */
function newWebhooks({ request, connection, configurations, secrets }: ClusterTarget): string {
  // A configuration without webhooks is left out of the file. The exception is the one that a change of `mutateFirst`
  // has vacated, while there are mutations: it must not be pruned before its successor is applied.
  const mutates = configurations.some(({ object }) => isMutatingConfiguration(object) && object.webhooks?.length);
  const written = configurations.filter(
    ({ object }) =>
      object.webhooks?.length ||
      (mutates && isVacated(referenceOf(configurationAsJson(object)), connection.mutateFirst)),
  );

  const text = webhooksText(written);
  return withHeader(text.replaceAll(secrets.token, () => tokenPlaceholder(request.credentials)));
}

/**
 * Writes the Helm template that fails for a token which the function does not know. Empty unless the cluster is joined.
 *
 * Argo CD gives the chart a new token at once, also before the sync that tells the function about it. The chart then
 * fails, and Argo CD keeps the webhooks that work. Flux needs no such guard, because each token has its own variable.
 */
function tokenGuard({ request, document, connection }: ClusterTarget): string {
  if (request.credentials.kind === 'derived') return '';
  const digests = document.tokens
    .filter((digest) => digest !== connection.record.callerDigest)
    .map((digest) => `"${digest}"`);
  return `{{ if and .Values.token (not (has (printf "sha256-%s" (sha256sum (toString .Values.token))) (list ${digests.join(' ')}))) }}
{{ fail "the function does not know this token: after a rotation, wait for the sync; otherwise run the commands that \`postern join\` prints" }}
{{ end }}
`;
}

/** Marks an object so that Flux leaves each `${…}` in it as it is. */
function withoutSubstitution(object: JsonObject): JsonObject {
  const annotations = {
    ...objectAt(object, 'metadata', 'annotations'),
    'kustomize.toolkit.fluxcd.io/substitute': 'disabled',
  };
  return { ...object, metadata: { ...objectAt(object, 'metadata'), annotations } };
}

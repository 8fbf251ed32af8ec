/**
 * Renders a Helm chart or a kustomization for `check`, and finds the *places* of its objects: the file and line where
 * each is written, to which the report points.
 */
import { existsSync } from 'node:fs';
import type { Package } from '#authoring/files';
import type { Io } from '#authoring/output';
import { DocumentTooLarge } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { type JsonObject, stringAt } from '#engine/values';
import { formatObjectName, isSkipped, type ObjectToJudge, type SkippedInput, skipped } from '../results.ts';
import { readManifestDocuments, type TextInput } from './documents.ts';
import { originPlaces } from './origin-place.ts';
import { type ChartOptions, renderPackage } from './render.ts';
import { templatePlaces } from './template-place.ts';
import { canTellUpgrades, upgradeDocuments } from './upgrade-documents.ts';

export interface RenderedInput extends TextInput {
  /** What an upgrade of a chart adds or changes, or why it was not rendered. */
  readonly onUpgrade?: readonly (ObjectToJudge | SkippedInput)[];
}

/**
 * Renders a chart or a kustomization. A chart is also rendered as an upgrade, if that could differ. `file` is the
 * package's own, as the report names it. Rejects with `InputError`.
 */
export async function renderedInput(
  source: Package,
  file: string,
  options: ChartOptions,
  io: Io,
): Promise<RenderedInput> {
  const rendering = renderPackage(source, options, io);
  const places = source.kind === 'chart' ? templatePlaces(file) : originPlaces(source, file, io);
  // `originPlaces` makes a temporary folder. Wait until it has removed that, even if the rendering has failed.
  await Promise.allSettled([rendering, places]);

  const install: TextInput = { file, origin: 'rendered', chunks: await rendering, placeOf: await places };
  if (source.kind !== 'chart') return install;

  try {
    return { ...install, onUpgrade: await upgradeOf(source, install, options, io) };
  } catch (error) {
    if (!(error instanceof InputError || error instanceof DocumentTooLarge)) throw error;
    // Many charts refuse an upgrade if `lookup` finds no password, and without a cluster it finds nothing.
    const reason = `only an install was checked, because for an upgrade ${error.message}`;
    return { ...install, onUpgrade: [skipped('warning', reason, { file, line: 1 })] };
  }
}

/** Returns the documents that an upgrade of the chart renders differently, each with its installed form. */
async function upgradeOf(
  chart: Package,
  install: TextInput,
  options: ChartOptions,
  io: Io,
): Promise<readonly (ObjectToJudge | SkippedInput)[]> {
  const paths = [...chart.parts, ...(options.values ?? [])].filter((path) => existsSync(path));
  const mayDiffer = await canTellUpgrades(paths, io).catch(() => true);
  if (!mayDiffer) return [];

  const upgrade = await renderPackage(chart, { ...options, isUpgrade: true }, io);
  // A second rendering of the install shows which fields are random, and so not changed by the upgrade.
  const chunks = await upgradeDocuments(install.chunks, upgrade, () => renderPackage(chart, options, io));
  if (chunks.length === 0) return [];

  const installed = new Map<string, JsonObject>();
  for (const document of readManifestDocuments(install))
    if (!isSkipped(document)) installed.set(formatObjectName(document.object), document.object);

  return [...readManifestDocuments({ ...install, chunks })].map((document) => {
    if (isSkipped(document)) return { ...document, role: 'upgrade' };

    // An upgrade updates the installed object. But Helm creates a hook anew each time.
    const isHook = stringAt(document.object, 'metadata', 'annotations', 'helm.sh/hook') !== '';
    const manifest = isHook ? undefined : installed.get(formatObjectName(document.object));
    return { ...document, role: 'upgrade', ...(manifest && { previous: { manifest } }) };
  });
}

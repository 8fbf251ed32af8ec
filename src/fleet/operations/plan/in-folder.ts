/** Reads what the plan of an exported cluster needs. It needs no access to the cluster. */

import { join } from 'node:path';
import type { Diagnostic } from '#engine/diagnostics';
import type { Channel, Cluster } from '#runtime/bundle';
import type { ClusterTarget } from '../diff/sides.ts';
import type { Fleet } from '../fleet.ts';
import { readExport, secretsPath } from '../gitops/folder.ts';
import { checkExportFolder } from '../gitops/foreign.ts';
import { newFolderWarnings } from '../gitops/new-folder.ts';
import { recoverExport } from '../gitops/recover.ts';
import type { ObjectWrite } from '../installation/own-denials.ts';
import { findOriginals } from '../objects/originals.ts';
import type { ClusterRequest, RenderInput } from '../render/input.ts';
import { conditionWarnings } from './condition-warnings.ts';
import { chooseSyncDefaults } from './defaults.ts';
import { findDeniedObjects } from './denied-objects.ts';
import { refuseEditedCredentials, revertWarnings } from './edited-credentials.ts';
import { readRenderInput } from './input.ts';
import { observeWithoutAccess } from './observation.ts';
import type { PlanBasis } from './plan.ts';
import { refuseRestoredStore } from './restored-store.ts';

/** Reads the cluster's files in the folder `out`, and what its sender has stored. Throws `InputError`. */
export async function observeExport(
  fleet: Fleet,
  out: string,
  request: ClusterRequest,
  before: Cluster | undefined,
  channel: Channel,
): Promise<PlanBasis> {
  const { name } = request;
  const exported = await readExport(fleet, join(out, name), secretsPath(fleet.project, name));
  const advice = [
    ...(await checkExportFolder(fleet, out, name, exported)),
    ...newFolderWarnings(fleet.project, name, before, out, exported),
  ];

  const last = before ?? (await recoverExport(fleet, request, exported));
  const known = await observeWithoutAccess(fleet, request, before, exported);
  const input = await readRenderInput(fleet, { ...known, request, before, last }, channel, chooseSyncDefaults(request));
  refuseEditedCredentials(input);
  await refuseRestoredStore(fleet, input, known.given.lastRendered?.installed);

  return { input, present: { document: before, ...known.given.lastRendered, exported }, advice, isComplete: false };
}

/**
 * Finds the changes of postern's own objects that the cluster would refuse, and returns a basis whose input holds those
 * back. It also adds the warnings that depend on `target`. Rejects with `StoreError` or `BundleError`.
 */
export async function inspectExport(
  fleet: Fleet,
  { input, present, advice }: PlanBasis,
  target: ClusterTarget,
): Promise<PlanBasis> {
  const { request, published, observed } = input;
  const unmet = published.documents.before
    ? await conditionWarnings(fleet, request.name, published.documents.before, observed)
    : [];
  const originals = await originalWarnings(fleet, target);
  const { denied, excepted, warnings } = await findDeniedObjects(fleet, input, target, present);

  // Only a report shows that the files were applied. Without one, an automatic second sync could come too early.
  const canWait = excepted.length > 0 && observed.installed !== undefined;
  const waitsFor = canWait ? "its new policies to be applied, which admit postern's objects" : undefined;
  return {
    input: holdBackObjects(input, denied, waitsFor),
    present: { ...present, excepted },
    advice: [...advice, ...warnings, ...unmet, ...revertWarnings(input), ...originals],
    isComplete: true,
  };
}

/**
 * Returns an input that keeps some changes of postern's own objects out of the files; without `writes`, the same one.
 * `waitsFor` completes "it waits for …".
 */
export function holdBackObjects(
  input: RenderInput,
  writes: readonly ObjectWrite[],
  waitsFor: string | undefined,
): RenderInput {
  if (writes.length === 0) return input;

  const heldBack = { writes: [...(input.given.heldBack?.writes ?? []), ...writes], waitsFor };
  return { ...input, given: { ...input.given, heldBack } };
}

/** Warns of the cluster's own native policies that overrule postern's, as far as its sender has reported them. */
async function originalWarnings(
  { archive }: Fleet,
  { observed: { foreign: reported }, connection: { context }, served }: ClusterTarget,
): Promise<readonly Diagnostic[]> {
  if (!reported) return [];

  const { found, needed } = await findOriginals({ reported, context }, archive, served);
  const messages = [...found.map((text) => `once its files are applied, ${text}`), ...needed];
  return messages.map((message) => ({ severity: 'warning', code: 'native-twin', message }));
}

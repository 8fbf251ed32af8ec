/** Adds to `sync` and `doctor` what is left of a move from Kyverno or Gatekeeper. These are only warnings. */

import { readManifests } from '#authoring/files';
import type { Io } from '#authoring/output';
import type { Diagnostic } from '#engine/diagnostics';
import { InputError } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import type { Diagnosis, Fleet, HealthFinding, SyncResult } from '#fleet/operations';
import { ORIGINAL_ANNOTATION } from '#importer/originals/original.ts';
import type { MoveCheck } from './move-check.ts';

/** `planned` are the policies of a dry run. */
export async function withMoveWarnings(
  result: SyncResult,
  fleet: Fleet,
  planned: CompiledPolicies | undefined,
  io: Io,
): Promise<SyncResult> {
  const check = await openMoveCheck(fleet, io);
  if (!check) return result;

  const clusters = result.clusters.filter(({ failure }) => failure === undefined);
  const warnings = await check(
    clusters.map(({ name, enforcing }) => ({
      name,
      isProved: enforcing !== undefined,
      hasAccess: result.out === undefined,
    })),
    planned,
  );
  const diagnosticsOf = (name: string): readonly Diagnostic[] =>
    (warnings.get(name) ?? [])
      .filter(({ isSettled }) => !isSettled)
      .map(({ code, message }) => ({ severity: 'warning', code, message }));
  return {
    ...result,
    clusters: result.clusters.map((cluster) => ({
      ...cluster,
      diagnostics: [...cluster.diagnostics, ...diagnosticsOf(cluster.name)],
    })),
  };
}

/** `context` is that of `--context`. */
export async function withMoveFindings(
  diagnosis: Diagnosis,
  fleet: Fleet,
  context: string | undefined,
  io: Io,
): Promise<Diagnosis> {
  const check = await openMoveCheck(fleet, io);
  if (!check) return diagnosis;

  const clusters = diagnosis.clusters.flatMap(({ name, findings }) => {
    const probe = findings.find((finding) => finding.check === 'probe');
    return probe ? { name, context, isProved: probe.result === 'ok', hasAccess: true } : [];
  });
  const warnings = await check(clusters, undefined);
  const findingsOf = (name: string): readonly HealthFinding[] =>
    (warnings.get(name) ?? []).map(({ message, isSettled }) => ({
      check: 'old engine',
      result: 'ok',
      message,
      ...(!isSettled && { warning: true }),
    }));
  return {
    ...diagnosis,
    clusters: diagnosis.clusters.map(({ name, findings }) => ({ name, findings: [...findings, ...findingsOf(name)] })),
  };
}

/** `undefined` for a project without imported policies. Such a project asks no cluster, and does not load the importer. */
async function openMoveCheck(fleet: Fleet, io: Io): Promise<MoveCheck | undefined> {
  // `sync` has printed the notes on these files already, and `doctor` also works without them.
  const files = await readManifests(fleet.project.policies, { ...io, err: () => undefined }).catch((error: unknown) => {
    if (error instanceof InputError) return [];
    throw error;
  });
  const imported = files.filter(({ text }) => text.includes(ORIGINAL_ANNOTATION));
  return imported.length > 0 ? (await import('./move-check.ts')).moveCheck(fleet, imported, io) : undefined;
}

/** What the plan warns of for a cluster with snapshots. */
import type { Diagnostic } from '#engine/diagnostics';
import type { Observation } from '../observe/observation.ts';
import { usageText } from '../observe/snapshot.ts';

/** Warns if the stored snapshot is near one of its size limits. */
export function usageWarning({ snapshot }: Observation): readonly Diagnostic[] {
  const usage = snapshot?.kind === 'stored' ? snapshot.usage : undefined;
  return usage ? [{ severity: 'warning', code: 'snapshot-size', message: usageText(usage) }] : [];
}

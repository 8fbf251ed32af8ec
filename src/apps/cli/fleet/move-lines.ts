/** What the report of a move, or of a sync, says about its channel. */

import { shortDigest } from '#authoring/output';
import { candidateText, type MovePlan } from '#fleet/operations';

/** What happens to the canary or shadow that the channel had. It comes first: a plain sync can end a trial that somebody else runs. */
export function candidateLines(
  { intent, found, channel, isUnchanged }: MovePlan,
  isDryRun: boolean,
): readonly string[] {
  const old = found?.channel.candidate;
  if (!old || isUnchanged) return [];
  const [what, is] = [`the candidate ${candidateText(old)}`, isDryRun ? 'would be' : 'is'];
  const { digest, candidate } = channel;
  if (old.digest === digest && digest !== found.channel.digest)
    return [`${what} ${is} promoted: all clusters of ${intent.channel} enforce it`];
  if (old.digest !== candidate?.digest) return [`the candidate ${shortDigest(old.digest)} ${is} dropped`];
  return old.shadow && !candidate.shadow ? [`${what} ${is} enforced as a canary: ${candidateText(candidate)}`] : [];
}

/** What happens to the channel. */
export function moveLines(
  { intent, channel, isUnchanged, changesByPolicy: changes, restored }: MovePlan,
  isDryRun: boolean,
): readonly string[] {
  const { channel: name } = intent;
  const { revision, digest, candidate } = channel;
  if (isUnchanged) return [`${name} has these policies since revision ${revision}; nothing to do`];
  const is = isDryRun ? 'would be' : 'is';
  const lines = changes.length === 0 ? [] : [`changes in ${name}:`, ...changes.map((line) => `  ${line}`)];
  if (!restored)
    return [
      ...lines,
      `${name} ${is} at revision ${revision}: ${candidate ? `the candidate ${candidateText(candidate)}` : shortDigest(digest)}`,
    ];
  const again = `${name} ${isDryRun ? 'would have' : 'has'} the bundle of revision ${restored.revision} again`;
  return [...lines, `${again}: ${shortDigest(digest)}, from ${restored.createdAt}`, `this ${is} revision ${revision}`];
}

/**
 * The texts in a revision's `reason` that commands read back, to find the commit from which a bundle was published.
 * `postern history` shows them to people too. But stored revisions and other releases have them, so they must not
 * change.
 */

export const PUBLISH_REASON = 'publish';
export const CANDIDATE_REASON = 'publish a candidate';
export const CANDIDATE_PROMOTION_REASON = 'promote the candidate';

/** Words the reason of a revision that takes its bundle from another channel: `promote from staging 7`. */
export function promotionReason(channel: string, revision: number): string {
  return `promote from ${channel} ${revision}`;
}

/** Parses the result of `promotionReason`. Returns `undefined` for any other reason. */
export function promotionSource(reason: string): { readonly channel: string; readonly revision: number } | undefined {
  const [, channel, revision] = /^promote from (\S+) (\d+)$/.exec(reason) ?? [];
  return channel === undefined ? undefined : { channel, revision: Number(revision) };
}

/** Whether a revision with this reason came from `postern promote`. */
export function isPromotion(reason: string): boolean {
  return reason === CANDIDATE_PROMOTION_REASON || promotionSource(reason) !== undefined;
}

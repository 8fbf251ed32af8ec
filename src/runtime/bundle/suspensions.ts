/**
 * A suspension stops one policy from blocking in one cluster, until a fixed time. It is in the cluster's document, so it
 * holds for every revision, and no move of a channel can end it or bring it back.
 */
import * as v from 'valibot';
import type { Read } from '#engine/schema';
import { TIME } from './fields.ts';

export const POLICY_SUSPENSION = v.strictObject({
  policy: v.string(),
  /** When it began, only for people. A function whose clock is behind must not wait for this time. */
  since: TIME,
  until: TIME,
  author: v.exactOptional(v.string()),
  /** When it was ended early, or replaced. With this field it has ended, whatever the reader's clock says. */
  endedAt: v.exactOptional(TIME),
});
export type PolicySuspension = Read<typeof POLICY_SUSPENSION>;

/** `now` is in milliseconds since the epoch. */
export function isInEffect({ until, endedAt }: PolicySuspension, now: number): boolean {
  return endedAt === undefined && now < Date.parse(until);
}

/** What the playground shows, and the user's own texts that an example, a Pod or a link has replaced. None is ever dropped. */
import type { FleetSituation } from '../situation.ts';

export interface Draft {
  readonly situation: FleetSituation;
  /** Whether somebody has written in the texts of `situation`, so that they exist nowhere else. */
  readonly isOwn: boolean;
  /** Texts that the user has written, and that something else has replaced. They are restored in this order. */
  readonly replaced: readonly FleetSituation[];
}

/** Shows texts that can be had again, such as an example. */
export function replaceTexts({ situation, isOwn, replaced }: Draft, next: FleetSituation): Draft {
  if (hasSameTexts(situation, next)) return { situation: next, isOwn, replaced };

  const others = replaced.filter((earlier) => !isOwn || !hasSameTexts(earlier, situation));
  return { situation: next, isOwn: false, replaced: isOwn ? [situation, ...others] : others };
}

/** Shows the first of the replaced texts. Own texts that make room go last, so that repeating this reaches each. */
export function bringBack(draft: Draft): Draft {
  const [first, ...others] = draft.replaced;
  if (!first) return draft;
  return { situation: first, isOwn: true, replaced: draft.isOwn ? [...others, draft.situation] : others };
}

function hasSameTexts(one: FleetSituation, other: FleetSituation): boolean {
  return one.cluster === other.cluster && one.object === other.object && one.oldObject === other.oldObject;
}

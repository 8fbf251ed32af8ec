/** Which turns of a macro say something: a list can have thousands of items. */
import type { LoopTurn, Outline, Part } from '#engine/cel';

const MOST_TURNS = 3;

/** The turn that decides `all` or `exists`, which is the last one; else the first ones. None when they only read a field. */
export function tellingTurns({ outline: { body }, turns }: Pick<Part, 'outline' | 'turns'>): readonly LoopTurn[] {
  if (!body || (!body.hasCondition && body.parts.every(isSimple))) return [];
  const decisive = body.macro === 'all' ? false : body.macro === 'exists' ? true : undefined;
  const last = turns.at(-1);
  return last && last.parts[0]?.result === decisive ? [last] : turns.slice(0, MOST_TURNS);
}

/** Whether a part only reads something. */
export function isSimple({ kind, parts }: Outline): boolean {
  return kind === 'plain' && parts.length === 0;
}

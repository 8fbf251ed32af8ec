/** The writes of a policy's mutations, in the form in which traps compare them with its readings. */

import { ANY_STEPS } from '#compiler/compile/fields/paths.ts';
import { type FieldWrite, ITEM_STEP, writesIn } from '#compiler/compile/fields/writes.ts';
import { partsOf } from '#engine/cel';
import { memoFor } from '#engine/values';
import type { ParsedExpression } from './readings.ts';

export interface WrittenField extends Pick<FieldWrite, 'node' | 'value' | 'patch' | 'missing'> {
  /** The one that has `node`. */
  readonly expression: ParsedExpression;
  /** Names, with `[]` after the name of a list for its items, and `*` for a part that is computed. */
  readonly steps: readonly string[];
}

/** Most traps of mutations begin with this list. */
const cachedFields = memoFor<readonly WrittenField[]>();

export function writtenFields(expressions: readonly ParsedExpression[]): readonly WrittenField[] {
  const isMutating = expressions.some(({ use }) => use === 'applyConfiguration' || use === 'jsonPatch');
  return isMutating ? cachedFields(expressions, '', () => findWrittenFields(expressions)) : [];
}

function findWrittenFields(expressions: readonly ParsedExpression[]): readonly WrittenField[] {
  const writes = writesIn(expressions.map(({ use, variable, expr }) => ({ use, name: variable, expr })));
  const owners = new Map(
    expressions.flatMap((expression) => partsOf(expression.expr).map((node) => [node, expression])),
  );

  return writes.filter(setsValue).flatMap(({ node, value, patch, missing, steps }) => {
    const expression = owners.get(node);
    return expression ? { expression, node, value, missing, ...(patch && { patch }), steps: joinedItems(steps) } : [];
  });
}

/** Not the source of a `move`, nor an empty map in an ApplyConfiguration. */
function setsValue({ patch, effect, steps }: FieldWrite): boolean {
  return patch ? patch.member === 'path' : effect !== 'create' && steps.length > 0;
}

/** `containers[]` for `containers` and an item of it. */
function joinedItems(steps: readonly string[]): readonly string[] {
  const joined: string[] = [];
  for (const step of steps) {
    if (step === ITEM_STEP && joined.length > 0) joined.push(`${joined.pop()}[]`);
    else joined.push(step.replaceAll(ANY_STEPS, '*'));
  }
  return joined;
}

/**
 * Translates `parse_json` of a text that is only known at admission, such as a value of a ConfigMap. CEL has no parser
 * for JSON, but a regular expression can read the usual case: a flat list like `["north", "south"]` or `[80, 443]`.
 */

import { type NoteDifference, refuse } from '../../input.ts';
import { call, literal, mentions, method, named } from '../../ir/expr.ts';
import { choose } from '../../ir/logic.ts';
import { mapped } from '../../ir/loops.ts';
import { like, replaceAllPairs } from '../../ir/strings.ts';
import { BOOL, DYN, INTEGER, type IrExpr, listType, STRING, type Type } from '../../ir/types.ts';

/** A string without escapes, or an integer that a double holds exactly. */
const ITEM = '"[^"\\\\\\n]*"|0|-?[1-9][0-9]{0,14}';
const FLAT_LIST = literal(`^\\s*\\[\\s*((${ITEM})\\s*(,\\s*(${ITEM})\\s*)*)?\\]\\s*$`);

function refuseOtherUse(): never {
  return refuse(
    'CEL cannot parse JSON: unless its text is a constant, `parse_json` is translated only as a list of strings or integers to search or to loop over',
  );
}

/** The type of the result. A read of a field of it, or of an item, is refused. */
const PARSED_LIST: Type = { kind: 'list', item: { kind: 'scalar', select: refuseOtherUse }, select: refuseOtherUse };

/** Builds the condition that `parsedList` can read the text. */
export function isFlatList(text: IrExpr): IrExpr {
  return method(text, 'matches', BOOL, FLAT_LIST);
}

/** Builds the list of the strings and integers in a text. It is only right where `isFlatList` holds. */
export function parsedList(text: IrExpr): IrExpr {
  const items = mapped(method(text, 'findAll', listType(STRING), ITEM), (item) =>
    choose(
      like(item, '"*'),
      call('dyn', DYN, replaceAllPairs(item, ['"', ''])),
      call('dyn', DYN, call('int', INTEGER, item)),
    ),
  );
  return named('parsedList', { ...items, type: PARSED_LIST });
}

/**
 * Refuses a result of `parsedList`, for a place that takes any JSON. Nothing says there that the text is a flat list.
 */
export function refuseParsedList({ type }: IrExpr): void {
  if (type.select === refuseOtherUse) refuseOtherUse();
}

/** Adds a note if an expression uses `parsedList`. That shows in `valid`, its condition that no variable fails. */
export function noteParsedLists(valid: IrExpr, note: NoteDifference): void {
  if (mentions(valid, FLAT_LIST))
    note(
      '`parse_json` now reads only a list of strings or integers, without backslashes. Any other text is an error, like invalid JSON',
    );
}

/** The base of all layers: exact numbers, JSON data, and texts as Go writes them. */
export { canonicalBase64, encodeBase64 } from './base64.ts';
export { dateTimeText, isCalendarDate } from './calendar.ts';
export { parseDeepJson } from './deep-json.ts';
export { editAt, editItems, filled, isAbsent, withMember } from './edit.ts';
export { fnv1a } from './fnv.ts';
export { goJson, goJsonString, goJsonType, goQuote, goTimeQuote, goTrim, SHORT_ESCAPES } from './go-text.ts';
export { type Group, groupBy, groupsOf } from './group.ts';
export {
  copyMap,
  interned,
  isList,
  isObject,
  type Json,
  type JsonObject,
  listAt,
  objectAt,
  objectsAt,
  own,
  type PlainObject,
  replaceValues,
  setOwn,
  stringAt,
  stringsAt,
  valueAt,
} from './json.ts';
export { countJson, JsonError, parseJson, stringifyJson, withBareNumbers } from './json-text.ts';
export { memo, memoFor, orNew } from './memo.ts';
export { checkNesting, isNestedWithin, MAX_NESTING } from './nesting.ts';
export {
  Boxed,
  Double,
  double,
  type Int,
  int64Of,
  MAX_INT64,
  MAX_UINT64,
  MIN_INT64,
  normalizeInt,
  numberOf,
  numberText,
} from './numbers.ts';
export { once } from './once.ts';
export { order, sortedEntries } from './order.ts';
export { plural } from './plural.ts';
export { timeSince } from './time-since.ts';
export { ageInUnit, DAY_MS, HOUR_MS, MINUTE_MS, WEEK_MS } from './time-units.ts';
export { cutUtf8, decodeUtf8, decodeUtf8Lossy, encodeUtf8, textOfCodes, utf8Length } from './utf8.ts';
export { OutOfTime, OutOfWork, unbounded, Work } from './work.ts';

/**
 * The language for evaluation: from stored code to a program, and from a program to a result. INVARIANT: neither the
 * parser nor the checker is reachable from here, so that they stay out of the deployed functions.
 */

export { listExtensions, sets, standardLibraries, strings } from './library/index.ts';
export { type CallCost, comparing, type Library, type Overload } from './library/library.ts';
export { isComparable } from './library/lists.ts';
export { cachingRegexpCompiler, compileRegexp, type Regexp } from './library/regexp.ts';

export { addOperator as addValues } from './plan/arithmetic.ts';
export { type FunctionTable, functionTable } from './plan/calls.ts';
export { type EncodedExpression, hasCall, hasIdentifier } from './plan/code.ts';
export type { ProgramOptions } from './plan/planner.ts';
export { type Evaluation, type Program, planProgram } from './plan/program.ts';
export { equal, type HostEquality } from './values/equality.ts';
export { formatValue } from './values/format-value.ts';
export { atoi, formatDouble } from './values/go-numbers.ts';
export { underlyingValue } from './values/go-value.ts';
export { mapEntries, mapGet } from './values/maps.ts';
export { NO_OVERLOAD } from './values/no-overload.ts';
export { compare, compareText } from './values/ordering.ts';
export { codePoints, sizeOf, traversal } from './values/size.ts';
export { formatDuration, formatTimestamp } from './values/time.ts';
export { celGoType, typeName } from './values/type-name.ts';
export {
  CelError,
  CelMap,
  Duration,
  isDouble,
  isInt,
  isMap,
  isUnreadableItem,
  type JsonMap,
  Opaque,
  Optional,
  type Result,
  TextList,
  Timestamp,
  TypeValue,
  Uint,
  Unconverted,
  type Value,
} from './values/values.ts';

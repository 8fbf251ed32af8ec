/** The language for authors: from the text of an expression to a checked tree and its stored code. */

export { checkExpression, dottedNameOf } from './check/checker.ts';
export { encode } from './check/encode.ts';
export { createEnv, type Env, type StructTypes } from './check/env.ts';
export { isValidPattern, runValidators } from './check/validators.ts';
export { wellKnown } from './check/well-known-types.ts';
export { type Outline, outlineOf } from './explain/outline.ts';
export { type LoopTurn, type Part, partEvaluator } from './explain/parts.ts';
export { rangesIn } from './explain/spans.ts';
export { formatCelValue } from './explain/value-text.ts';
export { callText, displayIssues, type Issue } from './issues.ts';
export {
  children,
  constantString,
  type Expr,
  isSelecting,
  type ParsedExpr,
  partsOf,
  selectionOf,
} from './syntax/ast.ts';
export { MACRO_NAMES } from './syntax/macros.ts';
export { parse } from './syntax/parser.ts';
export { RESERVED, type Token, type TokenKind } from './syntax/tokens.ts';
export { unparse } from './syntax/unparse.ts';
export * as types from './values/types.ts';
export { type CelType, parseType, sameType, typeText } from './values/types.ts';

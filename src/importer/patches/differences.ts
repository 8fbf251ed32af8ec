/** Builds the tests of whether a value that a mutation writes differs from the one that the object has. */
import { type Expr as Cel, partsOf } from '#engine/cel';
import { authored } from '../authored.ts';
import { FALSE, identifier, node, TRUE } from '../ir/expr.ts';
import { not, or } from '../ir/logic.ts';
import { BOOL, type IrExpr } from '../ir/types.ts';
import { sourceTextOf } from './operations.ts';
import type { PathSurroundings } from './paths.ts';

/**
 * Whether `value` differs from a field of the object, or that field is absent. `field` is CEL for an optional value,
 * such as `dyn(container).?image`. The result is `true` for a value that cannot be compared.
 *
 * A value such as `image.matches(…) ? "mirror/" + … : image` is compared branch by branch, since one keeps the field.
 */
export function differsFrom(field: string, value: Cel, context: PathSurroundings): IrExpr {
  const isSameField = (part: Cel): boolean => plainPath(sourceTextOf(context.parsed, part)) === plainPath(field);
  const keepsField = (part: Cel): boolean =>
    isSameField(part) || (ternaryPartsOf(part)?.slice(1).some(keepsField) ?? false);
  const isUnequal = (part: Cel): IrExpr =>
    node('operator', '!=', [identifier(`${field}.orValue(dyn(null))`), copied(part, context)], BOOL);

  const differs = (part: Cel): IrExpr => {
    if (isSameField(part)) return FALSE;

    const branches = keepsField(part) && ternaryPartsOf(part);
    if (branches) return ifThen(copied(branches[0], context), differs(branches[1]), differs(branches[2]));
    return isConstant(part) || isComputed(part) ? isUnequal(part) : TRUE;
  };

  // A computed value can be null, which is what an absent field is compared as.
  return isConstant(value) ? isUnequal(value) : or(isAbsentText(field), differs(value));
}

/** `field` is CEL for an optional value. */
export function isAbsentText(field: string): IrExpr {
  return not(identifier(`${field}.hasValue()`, BOOL));
}

/** The three parts of `test ? yes : no`; `undefined` for any other expression. */
export function ternaryPartsOf(expr: Cel): readonly [test: Cel, yes: Cel, no: Cel] | undefined {
  const [test, yes, no] = expr.kind === 'call' && expr.name === '_?_:_' ? expr.args : [];
  return test && yes && no && [test, yes, no];
}

/** `dyn(container).?image` and `container.image` both give `container.image`. */
export function plainPath(text: string): string {
  return text.replace(/^dyn\(([\w.]+)\)/, '$1').replace(/([.[])\?/g, '$1');
}

/**
 * Whether a value is read from the request or from a variable. A struct such as `Object.spec{…}` equals no stored map.
 */
function isComputed(value: Cel): boolean {
  const parts = partsOf(value);
  return parts.some(({ kind }) => kind === 'ident') && !parts.some(({ kind }) => kind === 'struct');
}

/**
 * Whether a value is made of literals. An empty map or list does not count: it is written only where the field is
 * missing.
 */
function isConstant(value: Cel): boolean {
  const isLiteral = (part: Cel): boolean => {
    if (part.kind === 'const') return part.value !== null;
    return part.kind === 'list' || part.kind === 'map' || (part.kind === 'call' && part.name === 'dyn');
  };
  const parts = partsOf(value);
  return parts.every(isLiteral) && parts.some(({ kind }) => kind === 'const');
}

/** `test ? yes : no`, which is never false where the test fails. `test && yes` could be, since it absorbs an error. */
export function ifThen(test: IrExpr, yes: IrExpr, no: IrExpr): IrExpr {
  if (yes.value === true) return or(test, no);
  if (no.value === true) return or(not(test), yes);
  return node('operator', '?', [test, yes, no], BOOL);
}

/** A part of the mutation's CEL, for use in another expression. */
export function copied(expr: Cel, { parsed }: PathSurroundings): IrExpr {
  const written = parsed.macros.get(expr.id) ?? expr;
  // An operator needs parentheses wherever it stands, and that is how CEL of an author is printed.
  const isOperator = written.kind === 'call' && /^[_@!-]/.test(written.name);
  return (isOperator ? authored : identifier)(sourceTextOf(parsed, expr));
}

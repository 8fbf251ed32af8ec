/**
 * Works with the static types of Rego's values, and builds the tests that decide the rest at admission.
 *
 * Two views of a type matter. `Type` is what the translation knows, from schemas and earlier tests. CEL's checker knows
 * less, and refuses some mixtures of types: `isDynamic`, `dynamic` and `aligned` deal with that.
 */

import { Double, isList, isObject, type Json, numberOf, own } from '#engine/values';
import { call, FALSE, identifier, literal, TRUE, typed } from '../../ir/expr.ts';
import { buildComparison, or } from '../../ir/logic.ts';
import { BOOL, DOUBLE, DYN, INTEGER, type IrExpr, listType, STRING, type Type } from '../../ir/types.ts';
import { rootOf } from '../flow/measure.ts';

/** The types, in the order in which Rego sorts their values. Sets come last, but no value of CEL is one. */
export const KINDS = ['null', 'bool', 'number', 'string', 'list', 'map'] as const;
export type Kind = (typeof KINDS)[number];

const NULL_TYPE: Type = { kind: 'null', isNullable: true };
/** The items of an empty list or map: it adds nothing to a union. */
const NOTHING: Type = { kind: 'dyn' };

/** Returns the kinds that a value of this type can have. */
export function possibleKindsOf({ kind, isNullable }: Type): readonly Kind[] {
  if (kind === 'dyn' || kind === 'virtual') return KINDS;
  const kinds: readonly Kind[] = kind === 'scalar' ? ['number', 'string'] : [kind];
  return isNullable && kind !== 'null' ? ['null', ...kinds] : kinds;
}

/**
 * Builds the condition that a value has a kind, such as `type(x) == string`. It is a literal if the static type
 * decides.
 */
export function hasKind(expr: IrExpr, kind: Kind): IrExpr {
  const kinds = possibleKindsOf(expr.type);
  if (!kinds.includes(kind)) return FALSE;
  if (kinds.length === 1) return TRUE;
  if (kind === 'null') return buildComparison(expr, '==', null);
  if (kinds.length === 2 && kinds.includes('null')) return buildComparison(expr, '!=', null);

  const numbers = expr.type.kind === 'scalar' ? ['int'] : ['int', 'double'];
  const names = kind === 'number' ? numbers : [kind];
  return or(...names.map((name) => buildComparison(call('type', DYN, expr), '==', identifier(name))));
}

/** Gives an expression the static type that it has where `hasKind` holds. */
export function narrowToKind(expr: IrExpr, kind: Kind): IrExpr {
  const { type } = expr;
  if (type.kind === kind)
    return type.isNullable && kind !== 'null' ? typed(expr, { ...type, isNullable: false }) : expr;
  if (type.kind === 'scalar' && kind === 'number') return typed(expr, INTEGER);
  return typed(expr, kind === 'list' || kind === 'map' ? { kind, item: DYN } : { kind });
}

/** The type of a field of a map; `undefined` if the type lists its fields, and this is none of them. */
export function fieldType(type: Type, name: string): Type | undefined {
  const found = type.field ? (type.field(name) ?? type.item) : (type.item ?? DYN);
  return found === NOTHING ? undefined : found;
}

/** Returns the type with what holds for a value of any of these types. */
export function unionOf(given: readonly Type[]): Type {
  const types = given.filter((type) => type !== NOTHING && type.kind !== 'null');
  const isNullable = given.some((type) => type.isNullable);
  const [first] = types;
  if (!first) return isNullable ? NULL_TYPE : NOTHING;

  const common = { isNullable, isRequired: given.every((type) => type.isRequired) };
  if (types.every((type) => type === first)) return checked({ ...first, ...common });
  if (types.some(({ kind }) => kind !== first.kind)) {
    const isScalar = types.every(({ kind, numeric }) => kind === 'scalar' || kind === 'string' || numeric === 'int');
    return { kind: isScalar ? 'scalar' : 'dyn', ...common };
  }

  const isCollection =
    first.kind === 'list' || (first.kind === 'map' && types.some(({ item }) => item && item !== NOTHING));
  return checked({
    kind: first.kind,
    ...common,
    ...(types.every(({ numeric }) => numeric === first.numeric) && first.numeric && { numeric: first.numeric }),
    ...(types.every(({ isQuantity }) => isQuantity) && { isQuantity: true }),
    ...(isCollection && { item: unionOf(types.map(({ item }) => item ?? DYN)) }),
    ...(first.kind === 'map' && { field: (name: string) => unionOfFields(types, name) }),
  });
}

/**
 * Turns a nullable bool into `dyn`. `buildComparison` of ../../ir/logic.ts folds `x == true` to `x` for a bool, which would
 * fail for null.
 */
export function checked(type: Type): Type {
  return type.kind === 'bool' && type.isNullable ? { ...DYN, isRequired: type.isRequired ?? false } : type;
}

function unionOfFields(types: readonly Type[], name: string): Type | undefined {
  const fields = types.flatMap((type) => fieldType(type, name) ?? []);
  if (fields.length === 0) return undefined;
  const union = unionOf(fields);
  return fields.length < types.length ? { ...union, isRequired: false } : union;
}

function typeOfConstant(value: Json): Type {
  if (value === null) return NULL_TYPE;
  if (isList(value)) return listType(unionOf(value.map(typeOfConstant)));
  if (isObject(value)) {
    const field = (name: string): Type | undefined => {
      const found = own(value, name);
      return found === undefined ? undefined : typeOfConstant(found);
    };
    return { kind: 'map', item: unionOf(Object.values(value).map(typeOfConstant)), field };
  }

  if (numberOf(value) === undefined) return typeof value === 'string' ? STRING : BOOL;

  const isInteger = typeof value === 'bigint' ? BigInt.asIntN(64, value) === value : Number.isSafeInteger(value);
  return isInteger && !(value instanceof Double) ? INTEGER : DOUBLE;
}

/**
 * Builds a literal with its exact type, which unlike that of `literal` tells ints from doubles and knows a map's
 * fields.
 */
export function constantExpr(value: Json): IrExpr {
  return typed(literal(value), typeOfConstant(value));
}

/** Whether CEL's checker takes the expression for `dyn`, which fits every other type. */
export function isDynamic(expr: IrExpr): boolean {
  if (expr.type.kind === 'dyn' || expr.type.kind === 'scalar') return true;
  const root = rootOf(expr);
  if (root.kind === 'method' && root.name === 'orValue') return root.args.slice(0, 1).every(isDynamic);
  return root.kind === 'call' ? root.name === 'dyn' : root.kind === 'name' && /^(?:object|oldObject)$/.test(root.name);
}

/** Wraps an expression in `dyn()`, unless CEL's checker takes it for that already. Its `Type` stays. */
export function dynamic(expr: IrExpr): IrExpr {
  return isDynamic(expr) ? expr : call('dyn', expr.type, expr);
}

/** A name for the type that CEL's checker may give a value, as far as it decides whether two values fit. */
function staticName(type: Type): string {
  if (type.kind === 'list') return `list ${staticName(type.item ?? DYN)}`;
  if (type.kind === 'map') return `map ${type.item ? staticName(type.item) : 'of fields'}`;
  return type.kind === 'number' ? (type.numeric ?? 'number') : type.kind;
}

/**
 * Returns a function to apply to each of these expressions, so that they can stand side by side. CEL's checker wants
 * one type for both sides of `==` or `? :`, and for the items of a list. If they may not fit, the function wraps them
 * in `dyn()`.
 */
export function aligned(exprs: readonly IrExpr[]): (expr: IrExpr) => IrExpr {
  const isOfRequest = (expr: IrExpr): boolean => expr.type.kind === 'map' && rootOf(expr).name === 'request';
  const staticExprs = exprs.filter((expr) => !isDynamic(expr));
  // An empty list or map fits any other of its kind.
  const nonEmpty = staticExprs.filter(({ type }) => type.item !== NOTHING);
  const names = new Set(nonEmpty.map(({ type }) => staticName(type)));
  const fit =
    names.size < 2 && new Set(staticExprs.map(({ type }) => type.kind)).size < 2 && !staticExprs.some(isOfRequest);
  return (expr) => (fit || exprs.length < 2 ? expr : dynamic(expr));
}

/**
 * Assignability of types, by the rules of cel-go's checker: `dyn` fits every type, null fits types that can be null,
 * and a type parameter becomes the most general of the types that it is given.
 */
import type { Dialect } from '../dialect.ts';
import { type CelType, DYN, paramType, sameType, typeType } from '../values/types.ts';

/** The types of type parameters. */
export interface Substitution {
  get(name: string): CelType | undefined;
  set(name: string, type: CelType): unknown;
}

/** Whether each type of `from` fits its type of `to`. If so, `bound` gets the types that this takes; otherwise it stays as it is. */
export function assign(
  bound: Substitution,
  from: readonly CelType[],
  to: readonly CelType[],
  dialect: Dialect,
): boolean {
  if (from.length !== to.length) return false;
  if (!from.some(isGeneric) && !to.some(isGeneric)) return allFit(bound, from, to, dialect);
  // Only the changes are collected. A copy of `bound` for each attempt would take time by the square of an expression's length.
  const changes = new Map<string, CelType>();
  const attempt: Substitution = {
    get: (name) => changes.get(name) ?? bound.get(name),
    set: (name, type) => changes.set(name, type),
  };
  if (!allFit(attempt, from, to, dialect)) return false;
  for (const [name, type] of changes) bound.set(name, type);
  return true;
}

function allFit(bound: Substitution, from: readonly CelType[], to: readonly CelType[], dialect: Dialect): boolean {
  return from.every((type, index) => fits(bound, type, to[index] as CelType, dialect));
}

function fits(bound: Substitution, a: CelType, b: CelType, dialect: Dialect): boolean {
  if (b.kind === 'param') {
    const outcome = bind(bound, a, b, dialect);
    if (outcome !== 'unbound') return outcome === 'fits';
  }
  if (a.kind === 'param') return bind(bound, b, a, dialect) === 'fits';
  if (isDynOrError(a) || isDynOrError(b)) return true;
  if (a.kind === 'null') return mayBeNull(b);
  if (b.kind === 'null') return mayBeNull(a);
  if (a.kind === 'wrapper') return sameType(a, b) || sameType(a.params[0] as CelType, b);
  if (b.kind === 'wrapper') return sameType(b.params[0] as CelType, a);
  if (a.kind !== b.kind) return false;
  if (a.kind === 'type' && dialect.checkedTypeParameters) return fitsTypeOfType(bound, a, b, dialect);
  return sameForm(a, b, (param, other) => fits(bound, param, other, dialect));
}

/** `type(int)` fits `type(string)`, but where one has a type parameter, the types inside must fit. All fit a bare `type`. */
function fitsTypeOfType(bound: Substitution, a: CelType, b: CelType, dialect: Dialect): boolean {
  const [from, to] = [a.params[0], b.params[0]];
  if (!from || !to) return !to;
  return isGeneric(from) || isGeneric(to) ? fits(bound, from, to, dialect) : true;
}

/** Whether two types of one kind have the same name, and parameters that match. */
function sameForm(a: CelType, b: CelType, match: (a: CelType, b: CelType) => boolean): boolean {
  if (a.kind === 'type') return true;
  if (a.name !== b.name || a.params.length !== b.params.length) return false;
  return a.params.every((param, index) => match(param, b.params[index] as CelType));
}

/** Sets a parameter to a type. `unbound`: it contains the parameter itself, so the caller tries the other direction. */
function bind(bound: Substitution, type: CelType, param: CelType, dialect: Dialect): 'fits' | 'conflict' | 'unbound' {
  if (sameType(type, param)) return 'fits';
  const known = bound.get(param.name);
  if (known) {
    if (sameType(type, known)) return 'fits';
    if (!fits(bound, type, known, dialect)) return 'conflict';
    const general = mostGeneral(type, known, dialect);
    if (notReferencedIn(bound, param, general)) bound.set(param.name, general);
    return 'fits';
  }
  if (!notReferencedIn(bound, param, type)) return 'unbound';
  bound.set(param.name, type);
  return 'fits';
}

function notReferencedIn(bound: Substitution, param: CelType, within: CelType): boolean {
  if (sameType(param, within)) return false;
  if (within.kind === 'param') {
    const known = bound.get(within.name);
    return known === undefined || notReferencedIn(bound, param, known);
  }
  return within.params.every((inner) => notReferencedIn(bound, param, inner));
}

export function isDynOrError(type: CelType): boolean {
  return type.kind === 'dyn' || type.kind === 'error' || type.kind === 'any';
}

function mayBeNull(type: CelType): boolean {
  switch (type.kind) {
    case 'opaque':
    case 'struct':
    case 'null':
    case 'duration':
    case 'timestamp':
    case 'wrapper':
      return true;
    default:
      return false;
  }
}

/** The less specific of two types that fit each other. */
export function mostGeneral(a: CelType, b: CelType, dialect: Dialect): CelType {
  return lessSpecific(a, b, dialect) ? a : b;
}

function lessSpecific(a: CelType, b: CelType, dialect: Dialect): boolean {
  if (a.kind === 'dyn' || a.kind === 'param') return true;
  if (b.kind === 'dyn' || b.kind === 'param') return false;
  if (a.kind !== b.kind) return false;
  if (a.kind === 'type' && dialect.checkedTypeParameters) {
    const [inner, other] = [a.params[0], b.params[0]];
    return !inner || (other !== undefined && lessSpecific(inner, other, dialect));
  }
  return sameForm(a, b, (param, other) => lessSpecific(param, other, dialect));
}

/** The type with its parameters replaced. Parameters without a type stay, or become dyn. */
export function substituteTypeParams(bound: Substitution, type: CelType, freeToDyn: boolean): CelType {
  if (type.kind === 'param') {
    const known = bound.get(type.name);
    if (known) return substituteTypeParams(bound, known, freeToDyn);
    return freeToDyn ? DYN : type;
  }
  if (type.params.length === 0) return type;
  const params = type.params.map((param) => substituteTypeParams(bound, param, freeToDyn));
  return type.kind === 'type' ? typeType(params[0]) : { ...type, params };
}

interface CallTypes {
  readonly result: CelType;
  readonly params: readonly CelType[];
}

const isGeneric = ({ kind, params }: CelType): boolean => kind === 'param' || params.some(isGeneric);

/** The types of a signature with new names for its type parameters. */
export function instantiate(signature: CallTypes, fresh: () => string): CallTypes {
  const { result, params } = signature;
  if (!isGeneric(result) && !params.some(isGeneric)) return signature;
  const renamed = new Map<string, CelType>();
  const rename = (type: CelType): CelType => {
    if (type.kind === 'param') {
      const known = renamed.get(type.name);
      if (known) return known;
      const param = paramType(fresh());
      renamed.set(type.name, param);
      return param;
    }
    return type.params.length === 0 ? type : { ...type, params: type.params.map(rename) };
  };
  return { result: rename(result), params: params.map(rename) };
}

/**
 * Derives `posternNeedsPatch`, by which a prefilter keeps requests in the cluster that a mutating policy would leave as they are.
 * `has(object.spec.a) ? [] : [JSONPatch{…}]` gives `!has(object.spec.a)`. In doubt a part counts as a change.
 *
 * If no mutation changes the original object, each sees that object, so it is enough to ask them all about it. The result must also fail
 * wherever a mutation would, because that failure can deny. So a test stays in `? :`: `&&` would absorb its error.
 */
import { NEEDS_PATCH } from '#compiler/prefilter';
import { type Expr as Cel, constantString, partsOf } from '#engine/cel';
import { type JsonObject, objectsAt, stringAt } from '#engine/values';
import { authored } from '../authored.ts';
import { FALSE, identifier, local, node, TRUE } from '../ir/expr.ts';
import { not, or } from '../ir/logic.ts';
import { printCel } from '../ir/print.ts';
import { BOOL, DYN, type Expr } from '../ir/types.ts';
import { fieldOf, isOperation, parsedCel, type Struct, textOf } from './operations.ts';
import { type Surroundings, valueAtPath } from './paths.ts';

/** The `spec` of a mutating policy with the variable, unless that would always be true. */
export function withNeedsPatch(spec: JsonObject): JsonObject {
  const variables = objectsAt(spec, 'variables');
  const names = variables.map((one) => stringAt(one, 'name'));
  if (names.includes(NEEDS_PATCH)) return spec;
  const needed = or(
    ...objectsAt(spec, 'mutations').map((mutation) => {
      const field = stringAt(mutation, 'patchType') === 'JSONPatch' ? 'jsonPatch' : 'applyConfiguration';
      const parsed = parsedCel(stringAt(mutation, field, 'expression'));
      return parsed ? changes(parsed.expr, { parsed, hasPod: names.includes('pod'), loops: [] }) : TRUE;
    }),
  );
  if (needed.value === true) return spec;
  const { mutations = [], ...rest } = spec;
  return { ...rest, variables: [...variables, { name: NEEDS_PATCH, expression: printCel(needed) }], mutations };
}

/** Whether a patch, a list of patches or an apply configuration can change the object. */
function changes(given: Cel, context: Surroundings): Expr {
  const expr = context.parsed.macros.get(given.id) ?? given;
  const inner = (part: Cel | undefined): Expr => (part ? changes(part, context) : TRUE);
  if (expr.kind === 'struct' && expr.fields.length === 0 && expr.type.startsWith('Object')) return FALSE;
  if (isOperation(expr)) return setsAnotherValue(expr, context);
  if (expr.kind === 'list') return or(...expr.elements.map(inner));
  if (expr.kind !== 'call') return TRUE;
  const { name, target, args } = expr;
  if (name === '_+_' || name === 'dyn') return or(...args.map(inner));
  if (name === '_?_:_' && args[0]) return ifThen(copied(args[0], context), inner(args[1]), inner(args[2]));
  if (name === 'flatten' || name === 'reverse') return inner(target);
  return target && (name === 'map' || name === 'transformList') ? someItemChanges(name, target, args, context) : TRUE;
}

/** For `range.map(item[, filter], result)` and `range.transformList(index, item[, filter], result)`. */
function someItemChanges(macro: string, range: Cel, args: readonly Cel[], context: Surroundings): Expr {
  const { parsed, loops } = context;
  const arity = macro === 'map' ? 1 : 2;
  const names = args.slice(0, arity).map((one) => textOf(parsed, one));
  const [filter, result, item = '', index] = [args.slice(arity, -1)[0], args.at(-1), names.at(-1), names.at(-2)];
  // The printer would rename a variable that hides another, but not in the text that is copied.
  if (!result || loops.some((outer) => names.some((one) => one === outer.item || one === outer.index))) return TRUE;
  const ofItem = changes(result, { ...context, loops: [...loops, { range: textOf(parsed, range), index, item }] });
  const body = filter ? ifThen(copied(filter, context), ofItem, FALSE) : ofItem;
  // An unused index is dropped, so that the prefilter can translate the loop. That is right only for a list: over a map, a single
  // variable gets the keys. So it is done only for well-known lists of built-in kinds.
  const isList = /(?:ontainers|\.env|volumes|\.ports|\.rules|olumeMounts)(?:\.orValue\(\[\]\))?$/.test(
    textOf(parsed, range),
  );
  const keepsIndex =
    !isList ||
    printCel(body)
      .split(/\W+/)
      .includes(index ?? '');
  const declared = (keepsIndex ? names : [item]).map((one) => local(one, DYN));
  return { ...node('loop', 'exists', [copied(range, context), ...declared, body], BOOL), arity: declared.length };
}

/** Only `add` and `replace` can be told to change nothing. */
function setsAnotherValue(operation: Struct, context: Surroundings): Expr {
  const [path, value] = [fieldOf(operation, 'path'), fieldOf(operation, 'value')];
  const isSetting = ['add', 'replace'].includes(constantString(fieldOf(operation, 'op')) ?? '');
  const present = isSetting && path && valueAtPath(path, context);
  return present && value ? differsFrom(present, value, context) : TRUE;
}

/**
 * Whether `value` differs from the optional field `present`, or that is absent.
 *
 * A rewrite such as `image.matches(…) ? "mirror/" + … : image` differs at most where its test holds. That leaves the
 * computation out, which a prefilter could often not translate.
 */
function differsFrom(present: string, value: Cel, context: Surroundings): Expr {
  const isAbsent = not(identifier(`${present}.hasValue()`, BOOL));
  const isSameField = (part: Cel | undefined): boolean =>
    part !== undefined && plainPath(textOf(context.parsed, part)) === plainPath(present);
  const keepsField = (part: Cel | undefined): boolean =>
    isSameField(part) || (part?.kind === 'call' && part.name === '_?_:_' && part.args.slice(1).some(keepsField));

  const rewrites = (part: Cel | undefined): Expr => {
    if (isSameField(part)) return FALSE;
    if (part?.kind !== 'call' || !part.args[0] || !keepsField(part)) return TRUE;
    return ifThen(copied(part.args[0], context), rewrites(part.args[1]), rewrites(part.args[2]));
  };
  if (keepsField(value)) return or(isAbsent, rewrites(value));

  const differs = node('operator', '!=', [identifier(`${present}.orValue(dyn(null))`), copied(value, context)], BOOL);
  if (isConstant(value)) return differs;
  // A computed value can be null, which is what an absent field is compared as.
  return isComputed(value) ? or(isAbsent, differs) : TRUE;
}

/** `dyn(container).?image` and `container.image` both give `container.image`. */
function plainPath(text: string): string {
  return text.replace(/^dyn\(([\w.]+)\)/, '$1').replace(/([.[])\?/g, '$1');
}

/** Whether a value is read from the request or from a variable. A struct such as `Object.spec{…}` equals no stored map. */
function isComputed(value: Cel): boolean {
  const parts = partsOf(value);
  return parts.some(({ kind }) => kind === 'ident') && !parts.some(({ kind }) => kind === 'struct');
}

/** An empty map or list is written only where the field is missing, so it needs no comparison. */
function isConstant(value: Cel): boolean {
  const parts = partsOf(value);
  const isLiteral = (one: Cel): boolean =>
    one.kind === 'const'
      ? one.value !== null
      : one.kind === 'list' || one.kind === 'map' || (one.kind === 'call' && one.name === 'dyn');
  return parts.every(isLiteral) && parts.some(({ kind }) => kind === 'const');
}

function ifThen(test: Expr, yes: Expr, no: Expr): Expr {
  if (yes.value === true) return or(test, no);
  if (no.value === true) return or(not(test), yes);
  return node('operator', '?', [test, yes, no], BOOL);
}

function copied(expr: Cel, { parsed }: Surroundings): Expr {
  const written = parsed.macros.get(expr.id) ?? expr;
  // An operator needs parentheses wherever it stands, and that is how CEL of an author is printed.
  const isOperator = written.kind === 'call' && /^[_@!-]/.test(written.name);
  return (isOperator ? authored : identifier)(textOf(parsed, expr));
}

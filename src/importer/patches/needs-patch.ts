/**
 * Derives `posternNeedsPatch`, by which a prefilter keeps requests in the cluster that a mutating policy would leave as
 * they are. `has(object.spec.a) ? [] : [JSONPatch{…}]` gives `!has(object.spec.a)`. In doubt a part counts as a change.
 *
 * If no mutation changes the original object, each sees that object, so it is enough to ask them all about it. The
 * result must not be false where a mutation fails, because that failure can deny.
 */
import { type Expr as Cel, constantString } from '#engine/cel';
import { NEEDS_PATCH } from '#engine/policy';
import { type JsonObject, objectsAt, stringAt } from '#engine/values';
import { FALSE, identifier, local, node, TRUE } from '../ir/expr.ts';
import { or } from '../ir/logic.ts';
import { printCel } from '../ir/print.ts';
import { BOOL, DYN, type IrExpr } from '../ir/types.ts';
import { podTemplateExpr } from '../kyverno/autogen.ts';
import { configurationChanges } from './configurations.ts';
import { copied, differsFrom, ifThen, ternaryPartsOf } from './differences.ts';
import { isOperation, type PatchLiteral, parsedCel, patchFieldOf, sourceTextOf } from './operations.ts';
import { type PathSurroundings, valueAtPath } from './paths.ts';

/** Returns the `spec` of a mutating policy with the variable, unless that would always be true. */
export function withNeedsPatch(spec: JsonObject): JsonObject {
  const variables = objectsAt(spec, 'variables');
  if (variables.some(({ name }) => name === NEEDS_PATCH)) return spec;

  const needed = or(...objectsAt(spec, 'mutations').map((mutation) => mutationChanges(mutation, spec)));
  if (needed.value === true) return spec;

  const { mutations = [], ...rest } = spec;
  return { ...rest, variables: [...variables, { name: NEEDS_PATCH, expression: printCel(needed) }], mutations };
}

function mutationChanges(mutation: JsonObject, spec: JsonObject): IrExpr {
  const isJsonPatch = stringAt(mutation, 'patchType') === 'JSONPatch';
  const parsed = parsedCel(stringAt(mutation, isJsonPatch ? 'jsonPatch' : 'applyConfiguration', 'expression'));
  if (!parsed) return TRUE;

  const context = { parsed, pod: podAmong(objectsAt(spec, 'variables')), loops: [] };
  return isJsonPatch ? patchChanges(parsed.expr, context) : configurationChanges(parsed.expr, spec, context);
}

/** CEL for the Pod template at `variables.podPath`, if the import has written that variable. */
function podAmong(variables: readonly JsonObject[]): string | undefined {
  const expressionOf = (wanted: string): string =>
    stringAt(
      variables.find(({ name }) => name === wanted),
      'expression',
    ).replace(/\s/g, '');
  if (!expressionOf('podPath').startsWith('request.kind.kind=="Pod"?"":')) return undefined;

  // A rule that reads nothing of the Pod has no variable for it.
  const template = printCel(podTemplateExpr(identifier('object'))).replace(/\s/g, '');
  return expressionOf('pod') === template ? 'variables.pod' : template;
}

/** Whether an operation of a JSON Patch, or a list of them, can change the object. */
function patchChanges(given: Cel, context: PathSurroundings): IrExpr {
  const expr = context.parsed.macros.get(given.id) ?? given;
  const changes = (part: Cel): IrExpr => patchChanges(part, context);
  if (isOperation(expr)) return setsAnotherValue(expr, context);
  if (expr.kind === 'list') return or(...expr.elements.map(changes));
  if (expr.kind !== 'call') return TRUE;

  const branches = ternaryPartsOf(expr);
  if (branches) return ifThen(copied(branches[0], context), changes(branches[1]), changes(branches[2]));

  const { name, target, args } = expr;
  if (name === '_+_' || name === 'dyn') return or(...args.map(changes));
  if (!target) return TRUE;
  if (name === 'flatten' || name === 'reverse') return changes(target);
  return name === 'map' || name === 'transformList' ? someItemChanges(name, target, args, context) : TRUE;
}

/** The ranges of loops that are certainly lists: well-known fields of built-in kinds. */
const KNOWN_LIST = /(?:ontainers|\.env|volumes|\.ports|\.rules|olumeMounts)(?:\.orValue\(\[\]\))?$/;

/** For `range.map(item[, filter], result)` and `range.transformList(index, item[, filter], result)`. */
function someItemChanges(macro: string, range: Cel, args: readonly Cel[], context: PathSurroundings): IrExpr {
  const { parsed, loops } = context;
  const variableCount = macro === 'map' ? 1 : 2;
  const names = args.slice(0, variableCount).map((variable) => sourceTextOf(parsed, variable));
  const [item = '', index] = names.toReversed();
  const [result, filter] = args.slice(variableCount).toReversed();

  // The printer would rename a variable that hides another, but not in the text that is copied.
  const hidesVariable = loops.some((outer) => names.some((name) => name === outer.item || name === outer.index));
  if (!result || hidesVariable) return TRUE;

  const rangeText = sourceTextOf(parsed, range);
  const ofItem = patchChanges(result, { ...context, loops: [...loops, { range: rangeText, index, item }] });
  const body = filter ? ifThen(copied(filter, context), ofItem, FALSE) : ofItem;

  // An unused index is dropped, so that the prefilter can translate the loop. That is right only for a list: over a
  // map, a single variable gets the keys.
  const usesIndex = printCel(body)
    .split(/\W+/)
    .includes(index ?? '');
  const declared = (usesIndex || !KNOWN_LIST.test(rangeText) ? names : [item]).map((name) => local(name, DYN));
  return { ...node('loop', 'exists', [copied(range, context), ...declared, body], BOOL), arity: declared.length };
}

/** Only `add` and `replace` can be told to change nothing. */
function setsAnotherValue(operation: PatchLiteral, context: PathSurroundings): IrExpr {
  const [path, value] = [patchFieldOf(operation, 'path'), patchFieldOf(operation, 'value')];
  const op = constantString(patchFieldOf(operation, 'op'));
  const field = (op === 'add' || op === 'replace') && path && valueAtPath(path, context, op === 'replace');
  return field && value ? differsFrom(field, value, context) : TRUE;
}

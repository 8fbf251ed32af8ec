/** Finds the fault for which a policy's mutations refuse each request, for ../warnings/certain-failures.ts. */
import { type Expr, partsOf } from '#engine/cel';
import { applyPatch } from '#engine/jsonpatch';
import { type NativeSchema, type NativeType, nativeStruct, type ObjectKind, roundTrip } from '#engine/kubernetes';
import type { CompiledMutatingPolicy } from '#engine/policy';
import type { Json } from '#engine/values';
import { syntaxOf } from '../expressions/parse-expression.ts';
import type { ObjectTypes } from '../kinds/object-types.ts';
import { checkOperation, checkTarget, checkValue, type PatchFault, type TypedPlace } from './patch-faults.ts';
import { listRoots } from './patch-warnings.ts';
import { isComputed, listUnconditionalOperations, literalToJson, type WrittenOperation } from './written-patch.ts';

export interface PatchedKinds {
  /** All kinds that the policy can get. Empty unless they are known, and built in. */
  readonly kinds: readonly ObjectKind[];
  readonly native: NativeSchema;
  readonly types: ObjectTypes;
  /** The fields that the policy's conditions wait for. */
  readonly awaited: readonly string[];
}

export function findFailingPatch(
  { mutations, variables, failurePolicy }: CompiledMutatingPolicy,
  { kinds, native, types, awaited }: PatchedKinds,
): PatchFault | undefined {
  const definitions = new Map(
    variables.flatMap(({ name, expression }) => syntaxOf(expression.source).map((tree) => [name, tree] as const)),
  );
  const isCertain = ({ isConditional, unknownField }: PatchFault): boolean =>
    !isConditional && (unknownField === undefined || !awaited.includes(unknownField));
  const findInAllKinds = (check: (root: TypedPlace) => readonly PatchFault[]): PatchFault | undefined => {
    const found = listRoots(kinds, types).flatMap((root) => check(root).find(isCertain) ?? []);
    return found.length === kinds.length ? found[0] : undefined;
  };

  const findInConfiguration = (expr: Expr): PatchFault | undefined =>
    failurePolicy === 'Ignore' ? undefined : findInAllKinds((root) => checkValue(expr, root, true));

  const findInPatch = (expr: Expr): PatchFault | undefined => {
    const operations = listUnconditionalOperations(expr, definitions);
    const lasting = operations.filter(
      (operation, index) => !operations.slice(index + 1).some((later) => mayRepair(later, operation)),
    );
    const checkTargets = (checked: readonly WrittenOperation[]): PatchFault | undefined =>
      findInAllKinds((root) => checked.flatMap((operation) => checkTarget(operation, operations, root)));

    if (kinds.length > 0 && kinds.every((kind) => failsDecoding(operations, kind, native)))
      return checkTargets(operations);
    return failurePolicy === 'Ignore'
      ? undefined
      : (operations.flatMap(checkOperation).find(isCertain) ?? checkTargets(lasting));
  };

  const [fault] = mutations.flatMap(({ patchType, expression }) => {
    const find = patchType === 'JSONPatch' ? findInPatch : findInConfiguration;
    return syntaxOf(expression?.source ?? '').flatMap((expr) => find(expr) ?? []);
  });
  return fault;
}

/** Whether a later operation can replace or remove a part of what an earlier one has written. */
function mayRepair(later: WrittenOperation, { path }: WrittenOperation): boolean {
  // Different indexes can name the same item, so only the part before a list is compared.
  const beforeIndex = (pointer: string): string => `${pointer.replace(/\/[-+\d].*/, '')}/`;
  const overlaps = (pointer: string): boolean =>
    isComputed(pointer + path) ||
    beforeIndex(pointer).startsWith(beforeIndex(path)) ||
    beforeIndex(path).startsWith(beforeIndex(pointer));
  return overlaps(later.path) || (later.op === 'move' && overlaps(later.from));
}

/**
 * Whether a patch applies to each object of a kind, and gives one that cannot be decoded. k8s: that is a 500 whatever
 * the `failurePolicy` is. An error before that can be ignored, so the patch must be constant, and need no optional parent.
 */
function failsDecoding(operations: readonly WrittenOperation[], kind: ObjectKind, native: NativeSchema): boolean {
  const constants = operations.flatMap(({ op, path, value: written }) => {
    const value = written && !mayMismatchTypeNames(written) ? literalToJson(written) : undefined;
    return value === undefined || isComputed(path) || !['add', 'replace'].includes(op) ? [] : [{ op, path, value }];
  });
  const struct = nativeStruct(native, kind);
  if (!struct || constants.length < operations.length) return false;

  const result = applyPatch(buildSmallest(struct), constants);
  return result.kind === 'patched' && 'error' in roundTrip(native, kind, result.document, 'decode');
}

/** k8s: it is an error if an `Object` literal inside another does not have its path as its name. */
function mayMismatchTypeNames(value: Expr): boolean {
  return value.kind === 'struct' && partsOf(value).filter(({ kind }) => kind === 'struct').length > 1;
}

/** Builds a value with only the parents that each valid object has. */
function buildSmallest(type: NativeType): Json {
  if (type.kind !== 'struct') return null;

  const entries = type.required.map(([name, field]): readonly [string, Json] => {
    if (name === 'containers' && field.type.kind === 'list') return [name, [buildSmallest(field.type.item)]];
    return [name, field.presence === 'nullable' ? null : buildSmallest(field.type)];
  });
  return Object.fromEntries(entries);
}

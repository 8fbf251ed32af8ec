/** Finds the fields in which two versions of an object differ, and reads such a field in any other version. */
import { align, escapeToken, jsonEquals } from '#engine/jsonpatch';
import { isList, isObject, type Json, type JsonObject, own, stringAt, unbounded, valueAt } from '#engine/values';

/** A key, or an item of a list. The item's `name` finds it again in a version where it has moved. */
type PathStep = string | { readonly index: number; readonly name: string };
export type FieldPath = readonly PathStep[];

/** Where a field is in each version. An item that was added to a list has no `before`, and a removed one no `after`. */
export interface ChangedField {
  readonly before?: FieldPath;
  readonly after?: FieldPath;
}

/** Lists the innermost fields that differ. Lists are aligned, so that one new item at the front is one field. */
export function changedFields(
  before: Json | undefined,
  after: Json | undefined,
  at: Required<ChangedField> = { before: [], after: [] },
): readonly ChangedField[] {
  if (before === after) return [];
  if (isList(before) && isList(after)) return changedItems(before, after, at);
  if (!isObject(before) || !isObject(after)) return jsonEquals(before, after, unbounded()) ? [] : [at];

  const keys = new Set([...Object.keys(before), ...Object.keys(after)]);
  return [...keys].flatMap((key) => {
    const [was, now] = [own(before, key), own(after, key)];
    return jsonEquals(was, now, unbounded())
      ? []
      : changedFields(was, now, { before: [...at.before, key], after: [...at.after, key] });
  });
}

function changedItems(
  before: readonly Json[],
  after: readonly Json[],
  at: Required<ChangedField>,
): readonly ChangedField[] {
  const fields: ChangedField[] = [];
  let [oldIndex, newIndex] = [0, 0];

  for (const step of align(before, after, unbounded())) {
    const oldPath = [...at.before, { index: oldIndex, name: stringAt(before[oldIndex], 'name') }];
    const newPath = [...at.after, { index: newIndex, name: stringAt(after[newIndex], 'name') }];
    if (step.kind !== 'add') oldIndex++;
    if (step.kind !== 'remove') newIndex++;

    if (step.kind === 'add') fields.push({ after: newPath });
    if (step.kind === 'remove') fields.push({ before: oldPath });
    if (step.kind !== 'change') continue;
    const item = { before: oldPath, after: newPath };
    fields.push(...(step.same ? changedFields(step.before, step.after, item) : [item]));
  }
  return fields;
}

/** Returns the value of a field, or `undefined` if this version lacks it. */
export function readField(root: Json | undefined, path: FieldPath): Json | undefined {
  return path.reduce(readStep, root);
}

function readStep(holder: Json | undefined, step: PathStep): Json | undefined {
  if (typeof step === 'string') return isObject(holder) ? own(holder, step) : undefined;
  if (!isList(holder)) return undefined;

  // Names can repeat, as among volume mounts, so the index counts first.
  const hasName = (item: Json | undefined): boolean => stringAt(item, 'name') === step.name;
  return step.name === '' || hasName(holder[step.index]) ? holder[step.index] : holder.find(hasName);
}

/**
 * Returns an object with only one field and its way there, and that field's path in it. `path` must be of this version.
 * What tells the types on that way stays, such as a list `containers`, but without its items.
 */
export function onlyField(
  object: JsonObject,
  path: FieldPath,
): { readonly object: JsonObject; readonly path: FieldPath } {
  const cut = (value: Json, depth: number): Json => {
    const step = path[depth];
    if (step === undefined) return value;

    const inner = cut(readStep(value, step) ?? null, depth + 1);
    if (typeof step !== 'string') return [inner];
    return { ...(isList(valueAt(value, 'containers')) && { containers: [] }), [step]: inner };
  };

  return {
    object: {
      apiVersion: stringAt(object, 'apiVersion'),
      kind: stringAt(object, 'kind'),
      ...(cut(object, 0) as JsonObject),
    },
    path: path.map((step) => (typeof step === 'string' ? step : { index: 0, name: '' })),
  };
}

/** Formats a path as a JSON Pointer. */
export function pointerOf(path: FieldPath): string {
  return path.map((step) => `/${typeof step === 'string' ? escapeToken(step) : step.index}`).join('');
}

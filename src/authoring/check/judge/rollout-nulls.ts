/**
 * Helm often renders a key without a value, such as `env:`. The API server drops such a null from a Rollout's Pod
 * template, because Argo's CustomResourceDefinition has a schema for it. `check` usually lacks that definition, and a
 * policy would then fail on the null.
 */
import { typeOf } from '#authoring/simulate';
import { editAt, isList, isObject, type Json, type JsonObject, objectAt } from '#engine/values';
import { ROLLOUT_TYPE } from './workload-refs.ts';

/** Removes the fields that are null from the template of a Rollout. Any other object is returned unchanged. */
export function withoutRolloutNulls(object: JsonObject): JsonObject {
  if (typeOf(object) !== ROLLOUT_TYPE || !objectAt(object, 'spec', 'template')) return object;
  return editAt(object, ['spec', 'template'], withoutNullFields);
}

function withoutNullFields(object: JsonObject): JsonObject {
  const fields = Object.entries(object).filter(([, value]) => value !== null);
  // Argo's schema does not describe the items of `volumes`, so they keep their nulls, as in `emptyDir:`.
  return Object.fromEntries(fields.map(([name, value]) => [name, name === 'volumes' ? value : pruned(value)]));
}

function pruned(value: Json): Json {
  if (isList(value)) return value.map(pruned);
  return isObject(value) ? withoutNullFields(value) : value;
}

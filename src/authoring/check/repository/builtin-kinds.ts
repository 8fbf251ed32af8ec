/** A custom kind can have the name of a built-in one, as Knative's Service does. Only the group tells them apart. */
import { apiGroupOf, BUILTIN_RESOURCES } from '#engine/kubernetes';
import { type Json, stringAt } from '#engine/values';

/** The built-in resource of an object, in whichever version. `undefined` for a custom kind. */
export function builtinResourceOf(object: Json): (typeof BUILTIN_RESOURCES)[number] | undefined {
  const [group, kind] = [apiGroupOf(stringAt(object, 'apiVersion')), stringAt(object, 'kind')];
  return BUILTIN_RESOURCES.find((row) => row.group === group && row.kind === kind);
}

/**
 * A policy for Pods and Deployments can add `/spec/nodeSelector`, which a Deployment does not have. The API server drops such a field from
 * the patch of a webhook, so the other engine admits the Deployment. In the result of a native policy it is an error, and would deny it.
 */
import { constantString, partsOf } from '#engine/cel';
import { pointerTokens } from '#engine/jsonpatch';
import { apiVersionOf, BUILTIN_RESOURCES } from '#engine/kubernetes';
import { type JsonObject, objectAt, objectsAt, stringAt, valueAt } from '#engine/values';
import type { Note } from '../input.ts';
import type { Type } from '../ir/types.ts';
import { unique } from '../kinds.ts';
import { builtinType } from '../schemas.ts';
import { fieldOf, isOperation, parsedCel } from './operations.ts';

/** The `spec` of a mutating policy, whose JSON Patches leave out the fields that a built-in kind lacks. */
export function withoutVainPatches(spec: JsonObject, note: Note): JsonObject {
  const kinds = matchedKinds(spec);
  const mutations = objectsAt(spec, 'mutations').map((mutation) => {
    const expression = stringAt(mutation, 'jsonPatch', 'expression');
    const tests = addedPaths(expression).flatMap((path) => {
      const lacking = unique(
        kinds.filter(({ type }) => lacksLastKey(type, pointerTokens(path) ?? [])).map(({ kind }) => kind),
      );
      if (lacking.length === 0) return [];
      note(
        `${lacking.join(', ')} has no field ${path}: a patch of it is skipped there, as the API server drops it from a webhook`,
      );
      const isBelow = `(patch.path + "/").startsWith(${JSON.stringify(`${path}/`)})`;
      return `!(request.kind.kind in ${JSON.stringify(lacking)} && ${isBelow})`;
    });
    if (tests.length === 0) return mutation;
    // The line break ends a comment of the author.
    return { ...mutation, jsonPatch: { expression: `(${expression}\n).filter(patch, ${tests.join(' &&\n  ')})` } };
  });
  return { ...spec, mutations };
}

function matchedKinds(spec: JsonObject): readonly { readonly kind: string; readonly type: Type }[] {
  const rules = objectsAt(objectAt(spec, 'matchConstraints'), 'resourceRules');
  const names = (rule: JsonObject, field: string, wanted: string): boolean =>
    [valueAt(rule, field)].flat().some((one) => one === wanted || one === '*');
  return BUILTIN_RESOURCES.filter(({ group, resource }) =>
    rules.some((rule) => names(rule, 'apiGroups', group) && names(rule, 'resources', resource)),
  ).map((one) => ({ kind: one.kind, type: builtinType(apiVersionOf(one), one.kind) }));
}

/** The constant paths of `add`. Any other operation on a missing field fails in the other engine too. */
function addedPaths(expression: string): readonly string[] {
  const parsed = parsedCel(expression);
  const operations = parsed ? partsOf(parsed.expr).filter(isOperation) : [];
  return unique(
    operations.flatMap(
      (one) => (constantString(fieldOf(one, 'op')) === 'add' && constantString(fieldOf(one, 'path'))) || [],
    ),
  );
}

/** Whether the path leads to a struct that lacks its last key. */
function lacksLastKey(type: Type | undefined, [key, ...rest]: readonly string[]): boolean {
  if (!type || key === undefined) return false;
  const inner = type.field ? type.field(key) : type.item;
  return rest.length > 0 ? lacksLastKey(inner, rest) : type.field !== undefined && inner === undefined;
}

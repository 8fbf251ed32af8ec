/**
 * A policy for Pods and Deployments can add `/spec/nodeSelector`, which a Deployment does not have. The API server
 * drops such a field from the patch of a webhook, so the other engine admits the Deployment. In the result of a native
 * policy it is an error, and would deny it.
 */
import { constantString, partsOf } from '#engine/cel';
import { pointerTokens } from '#engine/jsonpatch';
import { apiVersionOf, BUILTIN_RESOURCES } from '#engine/kubernetes';
import { type JsonObject, objectAt, objectsAt, stringAt, valueAt } from '#engine/values';
import type { NoteDifference } from '../input.ts';
import type { Type } from '../ir/types.ts';
import { unique } from '../kinds.ts';
import { builtinType } from '../schemas.ts';
import { isOperation, parsedCel, patchFieldOf } from './operations.ts';

/** A built-in kind in one version. */
interface MatchedKind {
  readonly kind: string;
  readonly apiVersion: string;
  readonly type: Type;
}

/** Returns the `spec` of a mutating policy, whose JSON Patches leave out the fields that a built-in kind lacks. */
export function withoutVainPatches(spec: JsonObject, note: NoteDifference): JsonObject {
  const kinds = matchedKinds(spec);
  const mutations = objectsAt(spec, 'mutations').map((mutation) => {
    const expression = stringAt(mutation, 'jsonPatch', 'expression');
    const filters = addedPaths(expression).flatMap((path) => filterFor(path, kinds, note) ?? []);
    if (filters.length === 0) return mutation;

    // The line break ends a comment of the author.
    return { ...mutation, jsonPatch: { expression: `(${expression}\n).filter(patch, ${filters.join(' &&\n  ')})` } };
  });
  return { ...spec, mutations };
}

/** CEL that is false for a `patch` at or below the path, in the kinds that lack it. `undefined` if all have it. */
function filterFor(path: string, kinds: readonly MatchedKind[], note: NoteDifference): string | undefined {
  const lacking = kinds.filter(({ type }) => lacksLastKey(type, pointerTokens(path) ?? []));
  if (lacking.length === 0) return undefined;

  // An autoscaler has `spec.behavior` in `autoscaling/v2`, but not in v1.
  const dependsOnVersion = kinds.some(
    (other) => !lacking.includes(other) && lacking.some(({ kind }) => kind === other.kind),
  );
  const names = unique(lacking.map(({ apiVersion, kind }) => (dependsOnVersion ? `${apiVersion}/${kind}` : kind)));
  note(
    `${names.join(', ')} has no field ${path}: a patch of it is skipped there, as the API server drops it from a webhook`,
  );

  const sentName = dependsOnVersion ? '(object.apiVersion + "/" + object.kind)' : 'request.kind.kind';
  const isBelow = `(patch.path + "/").startsWith(${JSON.stringify(`${path}/`)})`;
  return `!(${sentName} in ${JSON.stringify(names)} && ${isBelow})`;
}

function matchedKinds(spec: JsonObject): readonly MatchedKind[] {
  const rules = objectsAt(objectAt(spec, 'matchConstraints'), 'resourceRules');
  const names = (rule: JsonObject, field: string, wanted: string): boolean =>
    [valueAt(rule, field)].flat().some((entry) => entry === wanted || entry === '*');

  return BUILTIN_RESOURCES.filter(({ group, version, resource }) =>
    rules.some(
      (rule) =>
        names(rule, 'apiGroups', group) && names(rule, 'apiVersions', version) && names(rule, 'resources', resource),
    ),
  ).map((row) => ({ kind: row.kind, apiVersion: apiVersionOf(row), type: builtinType(apiVersionOf(row), row.kind) }));
}

/** The constant paths of `add`. Any other operation on a missing field fails in the other engine too. */
function addedPaths(expression: string): readonly string[] {
  const parsed = parsedCel(expression);
  const operations = parsed ? partsOf(parsed.expr).filter(isOperation) : [];
  const additions = operations.filter((operation) => constantString(patchFieldOf(operation, 'op')) === 'add');
  return unique(additions.flatMap((operation) => constantString(patchFieldOf(operation, 'path')) || []));
}

/** Whether the path leads to a struct that lacks its last key. */
function lacksLastKey(type: Type | undefined, [key, ...rest]: readonly string[]): boolean {
  if (!type || key === undefined) return false;
  const inner = type.field ? type.field(key) : type.item;
  return rest.length > 0 ? lacksLastKey(inner, rest) : type.field !== undefined && inner === undefined;
}
